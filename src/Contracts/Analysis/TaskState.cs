namespace Pipeline.Contracts.Analysis;

/// <summary>The state of an analysis job. The numeric values are stored in PostgreSQL and must not change.</summary>
enum TaskState : byte
{
    None = 0,

    /// <summary>The job was accepted, but no consumer has read it from the topic yet.</summary>
    Submitted = 1,

    /// <summary>The job was read from the topic and is waiting for a worker.</summary>
    Queued = 2,

    /// <summary>A worker is reserved for the job.</summary>
    Scheduled = 3,
    Running = 4,

    /// <summary>The current attempt failed. This is not a final state.</summary>
    Failed = 5,

    /// <summary>The job is waiting for its next attempt.</summary>
    Retrying = 6,
    Completed = 7,

    /// <summary>The job failed with a permanent error, or all its attempts failed.</summary>
    Abandoned = 8,
    Cancelled = 9,
}

static class TaskStates
{
    static readonly Dictionary<string, TaskState> ByName = Enum.GetValues<TaskState>()
        .Where(s => s != TaskState.None)
        .ToDictionary(s => s.Name(), StringComparer.Ordinal);

    public static string Name(this TaskState state) =>
        state switch
        {
            TaskState.Submitted => "submitted",
            TaskState.Queued => "queued",
            TaskState.Scheduled => "scheduled",
            TaskState.Running => "running",
            TaskState.Failed => "failed",
            TaskState.Retrying => "retrying",
            TaskState.Completed => "completed",
            TaskState.Abandoned => "abandoned",
            TaskState.Cancelled => "cancelled",
            _ => throw new ArgumentOutOfRangeException(nameof(state), state, "Not a state of an analysis job."),
        };

    /// <summary>Parses a state's name. Returns <see cref="TaskState.None"/> if the name is unknown.</summary>
    public static TaskState Parse(string name) => ByName.GetValueOrDefault(name);

    public static bool IsFinal(this TaskState state) =>
        state is TaskState.Completed or TaskState.Abandoned or TaskState.Cancelled;
}
