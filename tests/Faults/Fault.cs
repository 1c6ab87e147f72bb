using Pipeline.Faults.Harness;
using Pipeline.Faults.Requests;

namespace Pipeline.Faults;

/// <summary>A fault's prerequisites. If one is missing, the fault is skipped with a reason.</summary>
[Flags]
enum Need
{
    None = 0,
    Root = 1,
    FakeTime = 2,
    Influx = 4,
    Cluster = 8,
    Rabbit = 16,
    Python = 32,
}

/// <summary>
/// One failure scenario: how it is injected, how it is healed, and where it must be visible. The load, the ledger and
/// the invariants are the same for all faults.
/// </summary>
/// <param name="name">The name as it appears in tests/Faults/README.md.</param>
/// <param name="usualSeconds">The usual duration of a whole run, which is used to select a sample of the
/// faults.</param>
abstract class Fault(string name, int usualSeconds)
{
    public string Name => name;

    public virtual int UsualSeconds => usualSeconds;

    public virtual Need Needs => Need.None;

    public virtual LoadShape FaultLoad => new();

    /// <summary>The analysis jobs to send in addition to the events, or null for none. They need RabbitMQ.</summary>
    public virtual RequestShape? Requests => null;

    /// <summary>Additional settings for the hosts.</summary>
    public virtual (string Name, string Value)[] IngestSettings => [];

    public virtual (string Name, string Value)[] ProcessorsSettings => [];

    /// <summary>The program that runs as the processors.</summary>
    public virtual string ProcessorsHost => "Processors";

    /// <summary>The minimum duration of the fault. It also lasts until every signal has been seen.</summary>
    public virtual TimeSpan MinDuration => TimeSpan.FromSeconds(2);

    /// <summary>Each must become visible. The time that takes is reported, but not asserted.</summary>
    public virtual IReadOnlyList<FaultSignal> Signals => [];

    /// <summary>Runs before the hosts are started.</summary>
    public virtual Task PrepareAsync(FaultRun run) => Task.CompletedTask;

    /// <summary>Runs after the hosts are started, to wait for anything else that the load needs.</summary>
    public virtual Task WaitUntilReadyAsync(FaultRun run) => Task.CompletedTask;

    /// <summary>Returns the tablespace for the database, or null for the default.</summary>
    public virtual Task<string?> TablespaceAsync(Lane lane) => Task.FromResult<string?>(null);

    /// <summary>
    /// Whether the fault calls <see cref="FaultRun.MarkFaultStarted"/> itself when it takes effect. Otherwise, it counts as
    /// active from the start of its injection.
    /// </summary>
    public virtual bool MarksOwnStart => false;

    public abstract Task InjectAsync(FaultRun run);

    /// <summary>Waits for effects that must occur while the fault lasts, however busy the machine is.</summary>
    public virtual Task WaitForEffectsAsync(FaultRun run) => Task.CompletedTask;

    /// <summary>
    /// Removes the fault. The recovery time is measured from when this returns, unless it calls <see
    /// cref="FaultRun.MarkHealed"/> earlier.
    /// </summary>
    public virtual Task HealAsync(FaultRun run) => Task.CompletedTask;

    /// <summary>
    /// Checks this fault's guarantees beyond the common invariants, and adds each violation to the findings.
    /// </summary>
    public virtual Task CheckAsync(FaultRun run, Findings findings) => Task.CompletedTask;

    /// <summary>
    /// Runs last, even after a failure. Removes anything other than the topic, database, bucket and hosts.
    /// </summary>
    public virtual Task CleanUpAsync(Lane lane) => Task.CompletedTask;
}
