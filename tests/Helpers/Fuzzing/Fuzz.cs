using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace Pipeline.Helpers.Fuzzing;

/// <summary>
/// Gives a parser or a writer what nobody meant to send: good inputs that were changed at random. It has to answer, soon
/// and within a bound of memory; what else must hold is for the test to assert. A run tries as many inputs as the test
/// says; <c>PIPELINE_FUZZ_SECONDS</c> tries each parser for so long instead.
/// </summary>
public static class Fuzz
{
    /// <summary>Inputs have 64 KiB at most: what takes more of them than this has no bound.</summary>
    const long AllocatedBytesMax = 256L * 1024 * 1024;

    /// <summary>Many times what the slowest input takes on a busy machine: it never ends, or nobody would wait for it.</summary>
    static readonly TimeSpan LongestInput = TimeSpan.FromMinutes(1);

    static readonly TimeSpan? Duration = int.TryParse(
        Environment.GetEnvironmentVariable("PIPELINE_FUZZ_SECONDS"),
        NumberStyles.None,
        CultureInfo.InvariantCulture,
        out var seconds
    )
        ? TimeSpan.FromSeconds(seconds)
        : null;

    /// <param name="takes">Gets texts of any characters that UTF-8 has.</param>
    /// <inheritdoc cref="StreamAsync"/>
    public static Task TextAsync(IEnumerable<string> good, Func<string, bool> takes, int inputs = 1000) =>
        BytesAsync(good.Select(Encoding.UTF8.GetBytes), bytes => takes(Encoding.UTF8.GetString(bytes)), inputs);

    /// <param name="good">Texts, of which <paramref name="takes"/> gets the bytes; those need not be UTF-8 any more.</param>
    /// <inheritdoc cref="StreamAsync"/>
    public static Task Utf8Async(IEnumerable<string> good, Func<byte[], bool> takes, int inputs = 1000) =>
        BytesAsync(good.Select(Encoding.UTF8.GetBytes), takes, inputs);

    /// <inheritdoc cref="StreamAsync"/>
    public static Task BytesAsync(IEnumerable<byte[]> good, Func<byte[], bool> takes, int inputs = 1000) =>
        StreamAsync(good, bytes => Task.FromResult(takes(bytes)), inputs);

    /// <param name="good">Inputs that are taken.</param>
    /// <param name="takes">
    /// Whether it takes the input. It throws where something does not hold; the parser's own refusal is none.
    /// </param>
    /// <param name="inputs">How many are tried.</param>
    public static async Task StreamAsync(IEnumerable<byte[]> good, Func<byte[], Task<bool>> takes, int inputs = 300)
    {
        byte[][] corpus = [.. good];
        foreach (var input in corpus)
            Assert.True(await takes([.. input]), $"a good input is refused: {InputText.Of(input)}");
        var trial = new Trial(takes);
        var course = Task.Run(() => TryAllAsync(trial, new Mutations(Seeds.Next(), corpus), inputs));
        while (await Task.WhenAny(course, Task.Delay(TimeSpan.FromSeconds(1))) != course)
            if (trial.Took > LongestInput)
                Assert.Fail($"no answer within {LongestInput.TotalSeconds} s to {InputText.Of(trial.Input)}");
        await course;
    }

    /// <summary>Texts that were changed like that, for a program that gets many at once.</summary>
    public static IReadOnlyList<string> Texts(int count, params string[] good)
    {
        var mutations = new Mutations(Seeds.Next(), Array.ConvertAll(good, Encoding.UTF8.GetBytes));
        return [.. Enumerable.Range(0, count).Select(_ => Encoding.UTF8.GetString(mutations.Next()))];
    }

    static async Task TryAllAsync(Trial trial, Mutations mutations, int inputs)
    {
        var (started, tried, taken) = (Stopwatch.GetTimestamp(), 0, 0);
        for (; Duration is { } most ? Stopwatch.GetElapsedTime(started) < most : tried < inputs; tried++)
        {
            var input = mutations.Next();
            var (isTaken, fault) = await trial.TryAsync(input);
            taken += isTaken ? 1 : 0;
            if (fault is null)
                continue;
            var smallest = await InputText.SmallestAsync(input, async rest =>
                (await trial.TryAsync(rest)).Fault?.GetType() == fault.GetType()
            );
            fault = (await trial.TryAsync(smallest)).Fault ?? fault;
            Assert.Fail($"input {tried + 1}, made smaller: {InputText.Of(smallest)}\n{fault}");
        }
        Seeds.Say($"{tried} inputs, {taken} of them taken");
    }

    /// <summary>Tries one input after the other, and tells another thread how the present one fares.</summary>
    sealed class Trial(Func<byte[], Task<bool>> takes)
    {
        long _began = Stopwatch.GetTimestamp();
        volatile byte[] _input = [];

        public byte[] Input => _input;

        public TimeSpan Took => Stopwatch.GetElapsedTime(Volatile.Read(ref _began));

        public async Task<(bool IsTaken, Exception? Fault)> TryAsync(byte[] input)
        {
            _input = input;
            Volatile.Write(ref _began, Stopwatch.GetTimestamp());
            var (thread, before) = (Environment.CurrentManagedThreadId, GC.GetAllocatedBytesForCurrentThread());
            try
            {
                var isTaken = await takes([.. input]);
                var allocated =
                    thread == Environment.CurrentManagedThreadId ? GC.GetAllocatedBytesForCurrentThread() - before : 0;
                return (
                    isTaken,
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
