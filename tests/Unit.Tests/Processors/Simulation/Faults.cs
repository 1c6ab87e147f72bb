namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>A fault that is injected into one statement.</summary>
enum StatementFault
{
    None,
    RequestLost,
    AnswerLost,
    Fails,
    SessionDies,
}

/// <summary>
/// The probability of each fault. Each seed draws its own mix, in which most faults are absent, because a fault that is
/// always present hides bugs that occur only without it.
/// </summary>
sealed class Faults
{
    readonly SimulationScheduler _scheduler;
    readonly double[] _contents = new double[Enum.GetValues<Content>().Length];
    double _requestLost,
        _responseLost,
        _commitLost,
        _fails,
        _sessionDies;

    public Faults(SimulationScheduler scheduler)
    {
        _scheduler = scheduler;
        _requestLost = Draw(0.02);
        _responseLost = Draw(0.02);
        _commitLost = Draw(0.3);
        _fails = Draw(0.05);
        _sessionDies = Draw(0.02);
        Slow = Draw(0.15);
        Unreachable = Draw(0.2);
        ClusterUnavailable = Draw(0.05);
        SeekFails = Draw(0.2);
        ClientSkips = Draw(0.5);
        Repeats = Draw(0.3);
        PreviousRelease = scheduler.Chance(0.2) ? 0.5 : 0;
        Action = 0.01 + Draw(0.08);
        _contents[(int)Content.Marker] = Draw(0.2);
        _contents[(int)Content.Respelled] = Draw(0.1);
        _contents[(int)Content.Conflicting] = Draw(0.1);
        _contents[(int)Content.WithoutId] = Draw(0.2);
        _contents[(int)Content.Invalid] = Draw(0.2);
        _contents[(int)Content.Refused] = Draw(0.1);
        _contents[(int)Content.Throws] = Draw(0.1);
        KafkaGoesBack = scheduler.Chance(0.25);
        StoreGoesBack = !KafkaGoesBack && scheduler.Chance(0.15);
        // The checks of poison records count crashes by offset, which must then always mean the same record.
        LethalLeft = !KafkaGoesBack && !StoreGoesBack && scheduler.Chance(0.45) ? scheduler.Random.Next(1, 3) : 0;
    }

    /// <summary>At most one of the servers reverts to an earlier state. If both did, events would be lost.</summary>
    public bool KafkaGoesBack { get; }

    /// <inheritdoc cref="KafkaGoesBack"/>
    public bool StoreGoesBack { get; }

    public double Slow { get; private set; }
    public double Unreachable { get; private set; }
    public double ClusterUnavailable { get; private set; }
    public double SeekFails { get; private set; }
    public double ClientSkips { get; private set; }
    public double Repeats { get; }

    /// <summary>The probability that a process runs the previous release.</summary>
    public double PreviousRelease { get; private set; }

    /// <summary>The probability that an action affects the processes, partitions or topic between two steps.</summary>
    public double Action { get; private set; }

    /// <summary>
    /// The number of poison records still to produce. It is small, because each one crashes six processes.
    /// </summary>
    public int LethalLeft { get; set; }

    /// <summary>Stops injecting faults. Existing damage stays until it is repaired.</summary>
    public void End()
    {
        _requestLost = _responseLost = _commitLost = _fails = _sessionDies = 0;
        Slow = Unreachable = ClusterUnavailable = SeekFails = ClientSkips = Action = PreviousRelease = 0;
        LethalLeft = 0;
    }

    public StatementFault DrawStatement(bool commit)
    {
        var draw = _scheduler.Random.NextDouble();
        return (draw -= _requestLost) < 0 ? StatementFault.RequestLost
            : (draw -= commit ? _commitLost : _responseLost) < 0 ? StatementFault.AnswerLost
            : (draw -= _fails) < 0 ? StatementFault.Fails
            : draw - _sessionDies < 0 ? StatementFault.SessionDies
            : StatementFault.None;
    }

    public Content DrawContent()
    {
        if (LethalLeft > 0 && _scheduler.Chance(0.05))
        {
            LethalLeft--;
            return _scheduler.Chance(0.3) ? Content.LethalWritten : Content.Lethal;
        }
        var draw = _scheduler.Random.NextDouble();
        for (var i = 0; i < _contents.Length; i++)
            if ((draw -= _contents[i]) < 0)
                return (Content)i;
        return Content.Valid;
    }

    /// <summary>Returns 0 for most seeds, and otherwise a random value up to the maximum.</summary>
    double Draw(double max) => _scheduler.Chance(0.35) ? _scheduler.Random.NextDouble() * max : 0;
}
