namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>
/// An independent unit of execution: a process, the database server or the broker. A stopped actor keeps its pending
/// tasks, as with SIGSTOP. An ended actor discards them, even in the middle of an operation.
/// </summary>
sealed class Actor(string name, SimulationScheduler scheduler) : TaskScheduler
{
    readonly List<Task> _held = [];

    public string Name => name;

    public bool Stopped { get; private set; }

    public bool Ended { get; private set; }

    public void Stop()
    {
        Stopped = true;
        scheduler.Withdraw(this, _held);
    }

    public void Continue()
    {
        Stopped = false;
        foreach (var task in _held)
            scheduler.Add(this, task);
        _held.Clear();
    }

    public void End()
    {
        Ended = true;
        _held.Clear();
        scheduler.Withdraw(this, []);
    }

    public Task<T> StartAsync<T>(Func<Task<T>> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, this).Unwrap();

    public void Post(Action work) =>
        _ = Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, this);

    public void Run(Task task) => TryExecuteTask(task);

    protected override void QueueTask(Task task)
    {
        scheduler.CheckThread();
        if (Ended)
            return;
        if (Stopped)
            _held.Add(task);
        else
            scheduler.Add(this, task);
    }

    /// <summary>
    /// Never runs a task inline. Each continuation is a separate step, so that any other step can come before it.
    /// </summary>
    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task> GetScheduledTasks() => [];
}
