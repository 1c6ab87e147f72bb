using System.Diagnostics;
using System.Text.Json;

namespace Pipeline.Helpers;

/// <summary>
/// Waiting for something to become so: polls, and fails with what it saw last. <c>TrueAsync</c> is told how long it
/// usually takes at most, and gives a busy machine many times that. <c>DoneAsync</c> is for work without such a time.
/// </summary>
public static class Until
{
    const int Slower = 4;

    static readonly TimeSpan AtLeast = TimeSpan.FromMinutes(1);

    /// <summary>Polls less often as a wait gets longer, because each poll takes CPU time from the work it waits for.</summary>
    public static TimeSpan PollInterval(long waitingSince) =>
        TimeSpan.FromMilliseconds(Math.Clamp(Stopwatch.GetElapsedTime(waitingSince).TotalMilliseconds / 10, 50, 250));

    static readonly JsonSerializerOptions Whole = new() { IncludeFields = true };

    /// <summary>Goes on while anything moves, and gives up when nothing has for a while.</summary>
    /// <param name="look">Its result moves when it is another than before.</param>
    /// <param name="moves">What shows besides that the work goes on: another text after each step.</param>
    public static Task<T> DoneAsync<T>(
        string what,
        Func<Task<T>> look,
        Func<T, bool> isSo,
        Func<Task<string>>? moves = null
    ) => DoneAsync(what, Patience.OfWork, look, isSo, moves);

    /// <inheritdoc cref="DoneAsync{T}(string, Func{Task{T}}, Func{T, bool}, Func{Task{string}})"/>
    public static async Task<T> DoneAsync<T>(
        string what,
        Patience patience,
        Func<Task<T>> look,
        Func<T, bool> isSo,
        Func<Task<string>>? moves = null
    )
    {
        var (started, movedAt, before) = (Stopwatch.GetTimestamp(), Stopwatch.GetTimestamp(), "");
        while (true)
        {
            var seen = await look();
            if (isSo(seen))
                return seen;
            var now = JsonSerializer.Serialize(seen, Whole) + (moves is null ? "" : await moves());
            if (now != before)
                (before, movedAt) = (now, Stopwatch.GetTimestamp());
            else if (Stopwatch.GetElapsedTime(movedAt) > patience.Still)
                throw new TimeoutException(
                    $"nothing has moved for {patience.Still.TotalSeconds} s: {what}; seen last: {now}"
                );
            if (Stopwatch.GetElapsedTime(started) > patience.InAll)
                throw new TimeoutException(
                    $"still not after {patience.InAll.TotalSeconds} s, though something moves: {what}; seen last: {now}"
                );
            await Task.Delay(PollInterval(started));
        }
    }

    /// <param name="usualTime">
    /// Not a deadline: the wait fails after four times as long, and after one minute at the earliest. A test that passes
    /// proves nothing about speed.
    /// </param>
    public static async Task<T> TrueAsync<T>(string what, TimeSpan usualTime, Func<Task<T>> look, Func<T, bool> isSo)
    {
        var (started, most) = (Stopwatch.GetTimestamp(), usualTime * Slower > AtLeast ? usualTime * Slower : AtLeast);
        while (true)
        {
            var seen = await look();
            if (isSo(seen))
                return seen;
            if (Stopwatch.GetElapsedTime(started) > most)
                throw new TimeoutException($"not within {most.TotalSeconds} s: {what}; seen last: {seen}");
            await Task.Delay(PollInterval(started));
        }
    }

    public static Task TrueAsync(string what, TimeSpan usualTime, Func<Task<bool>> isSo) =>
        TrueAsync(what, usualTime, isSo, so => so);

    /// <summary>What shows that a server which starts is at work; its log comes with its first line.</summary>
    public static string Grown(string log) => $"{(File.Exists(log) ? new FileInfo(log).Length : 0)} bytes of log";

    public static Task TrueAsync(string what, TimeSpan usualTime, Func<bool> isSo) =>
        TrueAsync(what, usualTime, () => Task.FromResult(isSo()), so => so);
}

/// <param name="Still">How long nothing may move.</param>
/// <param name="InAll">How long it may take, however much moves.</param>
public readonly record struct Patience(TimeSpan Still, TimeSpan InAll)
{
    /// <summary>
    /// Longer than a process takes to start, and its group to give it partitions, where twenty others want the same
    /// core.
    /// </summary>
    public static readonly Patience OfWork = new(TimeSpan.FromMinutes(2), TimeSpan.FromMinutes(15));
}

/// <summary>Every random choice comes from here. <c>PIPELINE_TEST_SEED</c> repeats an earlier run.</summary>
public static class Seeds
{
    public static Random Next()
    {
        var seed = int.TryParse(Environment.GetEnvironmentVariable("PIPELINE_TEST_SEED"), out var given)
            ? given
            : Environment.TickCount & 0xFFFFFF;
        Say($"seed {seed} (PIPELINE_TEST_SEED={seed} repeats it)");
        return new Random(seed);
    }

    public static void Say(string line) => TestContext.Current.TestOutputHelper?.WriteLine(line);
}
