namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>
/// Simulates the consumer group's partition assignment. A suspended or dead process keeps its partitions until its
/// session times out, and a partition can be reassigned while its previous owner still writes. Processes that exit are
/// restarted, as by a supervisor.
/// </summary>
sealed class SimulatedGroup(World world)
{
    static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(10),
        RestartMax = TimeSpan.FromSeconds(3);

    const int MembersMax = 3;

    readonly List<SimulatedProcess> _members = [];
    readonly SimulatedProcess?[] _owners = new SimulatedProcess?[SimulatedBroker.PartitionsMax];
    readonly List<SimulatedProcess> _ending = [];
    int _started;

    public IReadOnlyList<SimulatedProcess> Members => _members;

    public void Start()
    {
        if (_members.Count >= MembersMax)
            return;
        _members.Add(new SimulatedProcess(world, $"p{++_started}"));
        Rebalance();
    }

    public void Move(int partition)
    {
        if (_members.Count > 0)
            Reassign(partition, _members[world.Scheduler.Random.Next(_members.Count)]);
    }

    public void Stop(SimulatedProcess process, TimeSpan? resumeAfter)
    {
        process.Stop();
        world.Scheduler.Clock.After(SessionTimeout, () =>
        {
            if (process.Actor.Stopped)
                Expel(process);
        });
        if (resumeAfter is { } time)
            world.Scheduler.Clock.After(time, () => Continue(process));
    }

    public void Continue(SimulatedProcess process)
    {
        if (!process.Actor.Stopped || process.Actor.Ended)
            return;
        process.Actor.Continue();
        if (!_members.Contains(process))
            _members.Add(process);
        Rebalance();
    }

    public void EndInOrder(SimulatedProcess process)
    {
        if (_ending.Contains(process) || process.Actor.Ended)
            return;
        _ending.Add(process);
        _members.Remove(process);
        process.Poller.Command(() => _ = process.Actor.StartAsync(process.ShutDownAsync));
        Rebalance();
    }

    /// <param name="leftGroup">Whether the process left gracefully. Otherwise the group notices at the session
    /// timeout, or sooner if the process restarts.</param>
    public void Ended(SimulatedProcess process, bool leftGroup)
    {
        if (leftGroup)
            Expel(process);
        else
            world.Scheduler.Clock.After(world.Scheduler.UpTo(SessionTimeout), () => Expel(process));
        world.Scheduler.Clock.After(world.Scheduler.UpTo(RestartMax), Start);
    }

    void Expel(SimulatedProcess process)
    {
        _members.Remove(process);
        if (_members.Count == 0)
            Start();
        for (var partition = 0; partition < world.Broker.Logs.Length; partition++)
            if (_owners[partition] == process)
                Move(partition);
    }

    /// <summary>Partitions without a member get one, and some of the others move.</summary>
    void Rebalance()
    {
        for (var partition = 0; partition < world.Broker.Logs.Length; partition++)
            if (
                _owners[partition] is not { } owner
                || (!_members.Contains(owner) && !owner.Actor.Stopped && !owner.Actor.Ended)
                || world.Scheduler.Chance(0.3)
            )
                Move(partition);
    }

    void Reassign(int partition, SimulatedProcess to)
    {
        var from = _owners[partition];
        if (from == to)
            return;
        _owners[partition] = to;
        world.AddTrace($"{partition}: {from?.Actor.Name} -> {to.Actor.Name}");
        from?.Poller.Command(() => from.Poller.Revoke(partition));
        to.Poller.Command(() => to.Poller.Assign(partition));
    }
}
