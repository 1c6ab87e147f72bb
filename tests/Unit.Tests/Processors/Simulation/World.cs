using Pipeline.Processors;
using Pipeline.Processors.Consuming.Failures;

namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>The whole state of one run, created from one seed.</summary>
sealed class World
{
    [ThreadStatic]
    static World? _current;

    readonly List<(long Step, TimeSpan At, string Text)>? _trace;

    static World() => ReadFailpoint.Handler = static value => _current?.Read(value);

    public World(int seed, Bug bug = Bug.None, bool traced = false)
    {
        _current = this;
        Bug = bug;
        Scheduler = new SimulationScheduler(seed);
        _trace = traced ? [] : null;
        Faults = new Faults(Scheduler);
        AcceptNewLogs = Scheduler.Chance(0.5);
        Options = new ProcessorsOptions
        {
            BatchEventsMax = Scheduler.Random.Next(1, 11),
            QueueRecordsMax = Scheduler.Random.Next(2, 13),
            BatchLinger = Scheduler.Chance(0.5) ? TimeSpan.Zero : TimeSpan.FromMilliseconds(50),
            ConcurrentBatchesMax = Scheduler.Random.Next(1, 4),
            FaultyRecordsMax = 8,
            StopBudget = TimeSpan.FromSeconds(Scheduler.Chance(0.5) ? 1 : 15),
        };
        Checker = new Checker(this);
        Broker = new SimulatedBroker(this);
        Broker.CreateTopic();
        Store = new SimulatedStore(this);
        Group = new SimulatedGroup(this);
    }

    public Bug Bug { get; }
    public SimulationScheduler Scheduler { get; }
    public Faults Faults { get; }
    public Coverage Coverage { get; } = new();
    public Checker Checker { get; }
    public SimulatedBroker Broker { get; }
    public SimulatedStore Store { get; }
    public SimulatedGroup Group { get; }
    public ProcessorsOptions Options { get; }
    public List<SimulatedProcess> Processes { get; } = [];

    /// <summary>Whether a recreated topic is accepted automatically.</summary>
    public bool AcceptNewLogs { get; }

    public IEnumerable<string> Trace => _trace?.Select(t => $"{t.Step, 7} {t.At.TotalSeconds, 9:F3} s  {t.Text}") ?? [];

    public Actor NewActor(string name) => new(name, Scheduler);

    public void Cover(Transition transition)
    {
        Coverage.Cover(transition);
        Scheduler.AddToHash((ulong)transition);
        _trace?.Add((Scheduler.Steps, Scheduler.Clock.Now, $"{Scheduler.Running?.Name ?? "-"}: {transition}"));
    }

    public void AddTrace(string text) => _trace?.Add((Scheduler.Steps, Scheduler.Clock.Now, text));

    public void WakePollers()
    {
        foreach (var process in Processes)
            process.Poller.Wake();
    }

    /// <summary>Returns a task that never completes, for callers whose process has ended.</summary>
    public static Task<T> NeverAsync<T>() => new TaskCompletionSource<T>().Task;

    /// <summary>Simulates the effect of parsing a record's value. The product's parser calls it.</summary>
    void Read(byte[]? value)
    {
        if (SimulatedEvents.Throws(value))
            throw new InvalidOperationException("a record that throws");
        if (
            SimulatedEvents.IsLethal(value)
            && Processes.Find(p => p.Actor == Scheduler.Running) is { Actor.Ended: false } process
        )
        {
            Checker.Dies(process, value!);
            process.KillBy(value!);
        }
    }
}
