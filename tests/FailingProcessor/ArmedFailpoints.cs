using System.Runtime.InteropServices;
using System.Text;
using Pipeline.Hosting;
using Pipeline.Processors.Consuming.Failures;

namespace Pipeline.FailingProcessor;

/// <summary>
/// Kills or suspends this process at a named failpoint in a batch, a hand-over to RabbitMQ or an erasure. The format is
/// <c>PIPELINE_ARMED=point:signal:count</c>. For example, <c>BeforeCommit:KILL:3</c> kills the process the third time
/// that it reaches that point.
/// </summary>
sealed partial class ArmedFailpoints : Failpoints
{
    const int SigKill = 9,
        SigStop = 19;

    static readonly string[]? Armed = Environment.GetEnvironmentVariable("PIPELINE_ARMED")?.Split(':');

    static int _left = Armed is [_, _, var count]
        ? int.Parse(count, System.Globalization.CultureInfo.InvariantCulture)
        : 0;

    public override Action<T>? Of<T>()
    {
        if (Armed is not [var name, var signal, _] || !Enum.TryParse<T>(name, out var point))
            return null;
        return reached =>
        {
            if (EqualityComparer<T>.Default.Equals(reached, point) && Interlocked.Decrement(ref _left) == 0)
                Marshal.ThrowExceptionForHR(Raise(signal == "STOP" ? SigStop : SigKill));
        };
    }

    /// <summary>
    /// Signals the calling thread. With kill(2), another thread may receive SIGSTOP while this one runs past the point.
    /// </summary>
    [LibraryImport("libc", EntryPoint = "raise")]
    private static partial int Raise(int signal);
}

/// <summary>
/// Makes parsing fail for any record that contains a marker. The format is <c>PIPELINE_ARMED_RECORD=action:marker</c>,
/// where the action is THROW, HANG, KILL or MEMORY.
/// </summary>
static class ArmedRecords
{
    const string Variable = "PIPELINE_ARMED_RECORD";

    public static void Arm()
    {
        if (Environment.GetEnvironmentVariable(Variable)?.Split(':', 2) is not [var action, var text])
            return;
        var marker = Encoding.UTF8.GetBytes(text);
        ReadFailpoint.Handler = value =>
        {
            if (value.AsSpan().IndexOf(marker) >= 0)
                Act(action);
        };
    }

    static void Act(string action)
    {
        switch (action)
        {
            case "THROW":
                throw new InvalidOperationException("a record that throws");
            case "KILL":
                System.Diagnostics.Process.GetCurrentProcess().Kill();
                break;
            case "MEMORY":
                for (var taken = new List<byte[]>(); ; taken.Add(GC.AllocateUninitializedArray<byte>(64 * 1024 * 1024)))
                    taken.LastOrDefault()?.AsSpan().Fill(1);
            case "HANG":
                Thread.Sleep(Timeout.Infinite);
                break;
            default:
                throw new InvalidOperationException($"{Variable}: action {action} is unknown");
        }
    }
}
