namespace Pipeline.Faults.Requests;

/// <summary>
/// The allowed state transitions of a job, according to docs/analyze/jobs.md and src/Analysis/README.md. This copy is
/// independent of the product's.
/// </summary>
static class JobTransitions
{
    public const short Submitted = 1,
        Queued = 2,
        Scheduled = 3,
        Running = 4,
        Failed = 5,
        Retrying = 6,
        Completed = 7,
        Abandoned = 8,
        Cancelled = 9;

    /// <summary>
    /// A job whose record is consumed again is queued again, and one whose message is redelivered is scheduled again. A
    /// final state can follow any other state.
    /// </summary>
    static readonly Dictionary<short, short[]> Next = new()
    {
        [Submitted] = [Queued],
        [Queued] = [Queued, Scheduled, Running],
        [Scheduled] = [Running, Queued],
        [Running] = [Failed, Queued, Scheduled],
        [Failed] = [Retrying, Queued],
        [Retrying] = [Scheduled, Running, Queued],
    };

    public static bool IsFinal(short state) => state >= Completed;

    /// <returns>A description of the violation, or null if there is none.</returns>
    public static string? FindViolation(StoredJob row)
    {
        if (row.States is not [Submitted, ..])
            return "does not begin with submitted";
        if (row.States[^1] != row.State)
            return "is not in the state that it entered last";
        if (
            row.States.Length != row.Entered.Length
            || row.Entered.Zip(row.Entered.Skip(1)).Any(t => t.Second < t.First)
        )
            return "has times that do not grow";
        for (var i = 1; i < row.States.Length; i++)
            if (IsFinal(row.States[i - 1]))
                return "went on after its end";
            else if (!IsFinal(row.States[i]) && !Next[row.States[i - 1]].Contains(row.States[i]))
                return $"went from {row.States[i - 1]} to {row.States[i]}";
        return null;
    }
}
