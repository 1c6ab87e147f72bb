namespace Pipeline.Sinks.Schedules;

enum RunPhase : short
{
    Done,

    /// <summary>The run waits for its events to be counted.</summary>
    Waiting,

    /// <summary>One job has been submitted, to find out whether the algorithm hangs.</summary>
    Probing,
    Running,
}
