namespace Pipeline.Support;

/// <summary>One run of a host or command, in the test process or in a child process.</summary>
interface IProgramRun : IDisposable
{
    int Id { get; }

    bool HasExited { get; }

    /// <summary>Completes with the exit code, after all output has been delivered.</summary>
    Task<int> Exited { get; }

    void Signal(int signal);

    /// <summary>Ends the run as quickly as possible.</summary>
    void Abort();
}
