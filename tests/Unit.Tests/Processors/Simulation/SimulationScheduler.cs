namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>
/// A deterministic single-threaded scheduler. The seed decides which task runs next, and time advances only when no
/// task is ready.
/// </summary>
sealed class SimulationScheduler(int seed)
{
    readonly List<(Actor Actor, Task Task)> _ready = [];
    readonly int _thread = Environment.CurrentManagedThreadId;
    string? _escaped;

    public Random Random { get; } = new(seed);

    public VirtualClock Clock { get; } = new();

    public long Steps { get; private set; }

    /// <summary>The actor whose step is running.</summary>
    public Actor? Running { get; private set; }

    /// <summary>A hash of every choice so far. Identical runs have the same hash.</summary>
    public ulong Hash { get; private set; } = 14695981039346656037;

    public bool Chance(double of) => of > 0 && Random.NextDouble() < of;

    public TimeSpan UpTo(TimeSpan max) => TimeSpan.FromTicks((long)(Random.NextDouble() * max.Ticks));

    public void Add(Actor actor, Task task) => _ready.Add((actor, task));

    public void Withdraw(Actor actor, List<Task> into)
    {
        foreach (var (_, task) in _ready.Where(r => r.Actor == actor))
            into.Add(task);
        _ready.RemoveAll(r => r.Actor == actor);
    }

    /// <summary>Runs one ready task, or advances time to the next timer. Returns false if there is neither.</summary>
    public bool Step()
    {
        if (_escaped is not null)
            throw new InvalidOperationException($"code ran outside the simulator's scheduler:\n{_escaped}");
        if (_ready.Count == 0)
            return Clock.FireNext();
        var index = Random.Next(_ready.Count);
        var (actor, task) = _ready[index];
        _ready[index] = _ready[^1];
        _ready.RemoveAt(_ready.Count - 1);
        Steps++;
        AddToHash(((ulong)index << 32) ^ (ulong)Clock.GetTimestamp());
        Running = actor;
        actor.Run(task);
        Running = null;
        return true;
    }

    public void AddToHash(ulong value) => Hash = (Hash ^ value) * 1099511628211;

    /// <summary>
    /// Detects work from another thread, which bypasses the scheduler and makes the run unrepeatable.
    /// </summary>
    public void CheckThread()
    {
        if (Environment.CurrentManagedThreadId != _thread)
            _escaped = Environment.StackTrace;
    }
}
