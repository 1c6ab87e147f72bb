using System.Diagnostics;
using System.Text.Json;

namespace Pipeline.Helpers;

/// <summary>
/// Polls until a condition is true. On a timeout, the error includes the last result. <c>TrueAsync</c> takes the
/// longest time that the wait usually needs, and allows a busy machine several times that. <c>DoneAsync</c> is for work
/// whose duration is unknown.
/// </summary>
public static class Until
{
    const int SlowdownFactor = 4;

    static readonly TimeSpan TimeoutMin = TimeSpan.FromMinutes(1);

    static readonly TimeSpan PollTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Polls less often as a wait gets longer, because each poll takes CPU time from the work it waits for.</summary>
    public static TimeSpan PollInterval(long waitingSince) =>
        TimeSpan.FromMilliseconds(Math.Clamp(Stopwatch.GetElapsedTime(waitingSince).TotalMilliseconds / 10, 50, 250));

    static readonly JsonSerializerOptions WithFields = new() { IncludeFields = true };

    /// <summary>Waits as long as there is progress, and fails after a period without any.</summary>
    /// <param name="poll">A result that differs from the previous one counts as progress.</param>
    /// <param name="progress">An additional progress marker: a text that changes with each step of the work.</param>
    public static Task<T> DoneAsync<T>(
        string what,
        Func<Task<T>> poll,
        Func<T, bool> condition,
        Func<Task<string>>? progress = null
    ) => DoneAsync(what, WaitLimits.Default, poll, condition, progress);

    /// <inheritdoc cref="DoneAsync{T}(string, Func{Task{T}}, Func{T, bool}, Func{Task{string}})"/>
    public static async Task<T> DoneAsync<T>(
        string what,
        WaitLimits limits,
        Func<Task<T>> poll,
        Func<T, bool> condition,
        Func<Task<string>>? progress = null
    )
    {
        var (started, progressAt, before) = (Stopwatch.GetTimestamp(), Stopwatch.GetTimestamp(), "");
        while (true)
        {
            var result = await poll().WaitAsync(PollTimeout);
            if (condition(result))
                return result;
            var now = JsonSerializer.Serialize(result, WithFields) + (progress is null ? "" : await progress());
            if (now != before)
                (before, progressAt) = (now, Stopwatch.GetTimestamp());
            else if (Stopwatch.GetElapsedTime(progressAt) > limits.WithoutProgress)
                throw new TimeoutException(
                    $"nothing has moved for {limits.WithoutProgress.TotalSeconds} s: {what}; seen last: {now}"
                );
            if (Stopwatch.GetElapsedTime(started) > limits.Total)
                throw new TimeoutException(
                    $"still not after {limits.Total.TotalSeconds} s, though something moves: {what}; seen last: {now}"
                );
            await Task.Delay(PollInterval(started));
        }
    }

    /// <param name="usualTime">
    /// Not a deadline: the wait fails after four times as long, and after one minute at the earliest. A test that passes
    /// proves nothing about speed.
    /// </param>
    public static async Task<T> TrueAsync<T>(
        string what,
        TimeSpan usualTime,
        Func<Task<T>> poll,
        Func<T, bool> condition
    )
    {
        var (started, timeout) = (
            Stopwatch.GetTimestamp(),
            usualTime * SlowdownFactor > TimeoutMin ? usualTime * SlowdownFactor : TimeoutMin
        );
        while (true)
        {
            var result = await poll().WaitAsync(PollTimeout);
            if (condition(result))
                return result;
            if (Stopwatch.GetElapsedTime(started) > timeout)
                throw new TimeoutException(
                    $"Timed out after {timeout.TotalSeconds} s waiting until {what}. Last result: {result}"
                );
            await Task.Delay(PollInterval(started));
        }
    }

    public static Task TrueAsync(string what, TimeSpan usualTime, Func<Task<bool>> condition) =>
        TrueAsync(what, usualTime, condition, isTrue => isTrue);

    /// <summary>
    /// A progress marker for a server that is starting. Its log file doesn't exist until the first line is written.
    /// </summary>
    public static string LogSize(string log) => $"{(File.Exists(log) ? new FileInfo(log).Length : 0)} bytes of log";

    public static Task TrueAsync(string what, TimeSpan usualTime, Func<bool> condition) =>
        TrueAsync(what, usualTime, () => Task.FromResult(condition()), isTrue => isTrue);
}

/// <param name="WithoutProgress">The longest time without progress.</param>
/// <param name="Total">The longest total time, even with progress.</param>
public readonly record struct WaitLimits(TimeSpan WithoutProgress, TimeSpan Total)
{
    /// <summary>
    /// Longer than a process needs to start and to be assigned partitions while it shares a core with twenty others.
    /// </summary>
    public static readonly WaitLimits Default = new(TimeSpan.FromMinutes(2), TimeSpan.FromMinutes(15));
}

/// <summary>
/// The source of all randomness in tests, and their output. Set <c>PIPELINE_TEST_SEED</c> to repeat a run.
/// </summary>
public static class CurrentTest
{
    public static Random NewRandom()
    {
        var seed = int.TryParse(Environment.GetEnvironmentVariable("PIPELINE_TEST_SEED"), out var given)
            ? given
            : Environment.TickCount & 0xFFFFFF;
        Log($"seed {seed} (PIPELINE_TEST_SEED={seed} repeats it)");
        return new Random(seed);
    }

    public static void Log(string line) => TestContext.Current.TestOutputHelper?.WriteLine(line);
}
