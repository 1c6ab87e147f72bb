using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using System.Runtime.InteropServices;
using Xunit.v3;

namespace Pipeline.Helpers;

/// <summary>
/// Measures each test class for <c>./dev test --costs</c>. The CPU time covers its managed threads and its child
/// processes, but not the shared servers.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class TestCosts : BeforeAfterTestAttribute
{
    const int ThreadCpuClock = 3;

    static readonly string? ResultFile = Environment.GetEnvironmentVariable("PIPELINE_TEST_COSTS");
    static readonly ConcurrentDictionary<string, Totals> Classes = [];

    /// <summary>The handler runs whenever a thread starts or stops working for a class.</summary>
    static readonly AsyncLocal<Totals?> Running = new(change =>
    {
        _ = ClockGetTime(ThreadCpuClock, out var time);
        var now = (time.Seconds * 1_000_000_000) + time.Nanoseconds;
        if (change.PreviousValue is { } totals)
            Interlocked.Add(ref totals.CpuNs, now - _switchedAtNs);
        _switchedAtNs = now;
    });

    [ThreadStatic]
    static long _switchedAtNs;

    static TestCosts()
    {
        if (ResultFile is not null)
            AppDomain.CurrentDomain.ProcessExit += (_, _) =>
                File.WriteAllLines(ResultFile, Classes.Select(c => $"{c.Value}  {c.Key}"));
    }

    internal static Totals? Current
    {
        get =>
            ResultFile is null
                ? null
                : Classes.GetOrAdd(TestContext.Current.TestClass?.TestClassName ?? "(fixtures)", _ => new());
        set => Running.Value = value;
    }

    public override void Before(MethodInfo methodUnderTest, IXunitTest test)
    {
        Running.Value = Current;
        Current?.Elapsed.Start();
    }

    public override void After(MethodInfo methodUnderTest, IXunitTest test) => Current?.Elapsed.Stop();

    /// <summary>Starts a process, and adds it to the costs of the current test class.</summary>
    public static Process StartProcess(ProcessStartInfo start)
    {
        var process = Process.Start(start)!;
        if (Current is { } totals)
        {
            Interlocked.Increment(ref totals.Processes);
            _ = SampleAsync(process.Id, totals);
        }
        return process;
    }

    internal static void CountInProcessRun()
    {
        if (Current is { } totals)
            Interlocked.Increment(ref totals.InProcessRuns);
    }

    /// <summary>Polls, because .NET can't read the CPU time of a process that has exited.</summary>
    static async Task SampleAsync(int processId, Totals totals)
    {
        for (long countedNs = 0; TreeCpuNs($"{processId}") is { } ns; await Task.Delay(200))
        {
            Interlocked.Add(ref totals.CpuNs, Math.Max(0, ns - countedNs));
            countedNs = Math.Max(ns, countedNs);
        }
    }

    /// <returns>Null if the process has exited.</returns>
    static long? TreeCpuNs(string processId)
    {
        try
        {
            // See proc_pid_stat(5): utime, stime, cutime and cstime, in hundredths of a second.
            var ticks = File.ReadAllText($"/proc/{processId}/stat").Split(") ")[^1].Split(' ')[11..15].Sum(long.Parse);
            var list = $"/proc/{processId}/task/{processId}/children";
            var children = File.Exists(list) ? File.ReadAllText(list).Split(' ')[..^1] : [];
            return (ticks * 10_000_000) + children.Sum(TreeCpuNs);
        }
        catch (IOException)
        {
            return null;
        }
    }

    [DllImport("libc", EntryPoint = "clock_gettime")]
    static extern int ClockGetTime(int clock, out TimeSpec time);

    readonly record struct TimeSpec(long Seconds, long Nanoseconds);

    internal sealed class Totals
    {
        public readonly Stopwatch Elapsed = new();
        public long CpuNs,
            Processes,
            InProcessRuns;

        public override string ToString() =>
            $"{CpuNs / 1e9, 7:F1} {Elapsed.Elapsed.TotalSeconds, 9:F1} {Processes, 9} {InProcessRuns, 10}";
    }
}
