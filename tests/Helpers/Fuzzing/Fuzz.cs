using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace Pipeline.Helpers.Fuzzing;

/// <summary>
/// Feeds a parser or writer with random mutations of valid inputs. Each call must return within a time limit and a
/// memory limit, and the test asserts everything else. The test sets the number of inputs. With
/// <c>PIPELINE_FUZZ_SECONDS</c>, each parser is fuzzed for that long instead.
/// </summary>
public static class Fuzz
{
    /// <summary>Inputs are at most 64 KiB, so code that allocates more than this is considered unbounded.</summary>
    const long AllocatedBytesMax = 256L * 1024 * 1024;

    /// <summary>
    /// Many times what the slowest input takes on a busy machine. A call that takes longer counts as a hang.
    /// </summary>
    static readonly TimeSpan InputTimeout = TimeSpan.FromMinutes(1);

    static readonly TimeSpan? Duration = int.TryParse(
        Environment.GetEnvironmentVariable("PIPELINE_FUZZ_SECONDS"),
        NumberStyles.None,
        CultureInfo.InvariantCulture,
        out var seconds
    )
        ? TimeSpan.FromSeconds(seconds)
        : null;

    /// <param name="accepts">Receives strings with any characters that UTF-8 can encode.</param>
    /// <inheritdoc cref="StreamAsync"/>
    public static Task TextAsync(IEnumerable<string> valid, Func<string, bool> accepts, int inputs = 1000) =>
        BytesAsync(valid.Select(Encoding.UTF8.GetBytes), bytes => accepts(Encoding.UTF8.GetString(bytes)), inputs);

    /// <param name="valid">Valid texts. <paramref name="accepts"/> receives their mutated bytes, which may be invalid
    /// UTF-8.</param>
    /// <inheritdoc cref="StreamAsync"/>
    public static Task Utf8Async(IEnumerable<string> valid, Func<byte[], bool> accepts, int inputs = 1000) =>
        BytesAsync(valid.Select(Encoding.UTF8.GetBytes), accepts, inputs);

    /// <inheritdoc cref="StreamAsync"/>
    public static Task BytesAsync(IEnumerable<byte[]> valid, Func<byte[], bool> accepts, int inputs = 1000) =>
        StreamAsync(valid, bytes => Task.FromResult(accepts(bytes)), inputs);

    /// <param name="valid">Valid inputs, which must be accepted.</param>
    /// <param name="accepts">
    /// Returns whether the input is accepted. It throws if an invariant is violated, but not for a rejected input.
    /// </param>
    /// <param name="inputs">The number of inputs to try.</param>
    public static async Task StreamAsync(IEnumerable<byte[]> valid, Func<byte[], Task<bool>> accepts, int inputs = 300)
    {
        byte[][] corpus = [.. valid];
        foreach (var input in corpus)
            Assert.True(await accepts([.. input]), $"a valid input was rejected: {InputText.Of(input)}");
        var trial = new Trial(accepts);
        var fuzzing = Task.Run(() => TryAllAsync(trial, new Mutations(CurrentTest.NewRandom(), corpus), inputs));
        while (await Task.WhenAny(fuzzing, Task.Delay(TimeSpan.FromSeconds(1))) != fuzzing)
            if (trial.Elapsed > InputTimeout)
                Assert.Fail($"no result within {InputTimeout.TotalSeconds} s for {InputText.Of(trial.Input)}");
        await fuzzing;
    }

    /// <summary>Returns mutated texts, for a program that takes many inputs at once.</summary>
    public static IReadOnlyList<string> Texts(int count, params string[] valid)
    {
        var mutations = new Mutations(CurrentTest.NewRandom(), Array.ConvertAll(valid, Encoding.UTF8.GetBytes));
        return [.. Enumerable.Range(0, count).Select(_ => Encoding.UTF8.GetString(mutations.Next()))];
    }

    static async Task TryAllAsync(Trial trial, Mutations mutations, int inputs)
    {
        var (started, tried, accepted) = (Stopwatch.GetTimestamp(), 0, 0);
        for (; Duration is { } duration ? Stopwatch.GetElapsedTime(started) < duration : tried < inputs; tried++)
        {
            var input = mutations.Next();
            var (isAccepted, fault) = await trial.TryAsync(input);
            accepted += isAccepted ? 1 : 0;
            if (fault is null)
                continue;
            var smallest = await InputText.MinimizeAsync(input, async rest =>
                (await trial.TryAsync(rest)).Fault?.GetType() == fault.GetType()
            );
            fault = (await trial.TryAsync(smallest)).Fault ?? fault;
            Assert.Fail($"input {tried + 1}, minimized: {InputText.Of(smallest)}\n{fault}");
        }
        CurrentTest.Log($"{tried} inputs, {accepted} of them accepted");
    }

    /// <summary>
    /// Tries inputs one at a time, and lets another thread see the current input and its elapsed time.
    /// </summary>
    sealed class Trial(Func<byte[], Task<bool>> accepts)
    {
        long _startedAt = Stopwatch.GetTimestamp();
        volatile byte[] _input = [];

        public byte[] Input => _input;

        public TimeSpan Elapsed => Stopwatch.GetElapsedTime(Volatile.Read(ref _startedAt));

        public async Task<(bool IsAccepted, Exception? Fault)> TryAsync(byte[] input)
        {
            _input = input;
            Volatile.Write(ref _startedAt, Stopwatch.GetTimestamp());
            var (thread, before) = (Environment.CurrentManagedThreadId, GC.GetAllocatedBytesForCurrentThread());
            try
            {
                var isAccepted = await accepts([.. input]);
                var allocated =
                    thread == Environment.CurrentManagedThreadId ? GC.GetAllocatedBytesForCurrentThread() - before : 0;
                return (
                    isAccepted,
                    allocated > AllocatedBytesMax
                        ? new InsufficientMemoryException($"{allocated} bytes for {input.Length}")
                        : null
                );
            }
            catch (Exception e)
            {
                return (false, e);
            }
        }
    }
}
