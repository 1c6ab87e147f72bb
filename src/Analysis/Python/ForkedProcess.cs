using Microsoft.Win32.SafeHandles;

namespace Pipeline.Analysis.Python;

/// <summary>A worker process that the zygote forked, identified by a pidfd. The zygote reports its exit.</summary>
sealed class ForkedProcess(SafeFileHandle handle, Task<WorkerExit> exit) : IWorkerProcess
{
    public int? ProcessId { get; } = LinuxSyscalls.GetProcessId(handle);

    public Task<WorkerExit> Exit => exit;

    public void Dispose()
    {
        // The worker is PID 1 of its namespace, so killing it also kills its descendants.
        LinuxSyscalls.Kill(handle);
        handle.Dispose();
    }
}
