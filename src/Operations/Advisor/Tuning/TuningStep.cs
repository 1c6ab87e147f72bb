namespace Pipeline.Operations.Advisor.Tuning;

/// <summary>The settings of a running processor. Its consumers read them before each batch.</summary>
interface ITunableSettings
{
    int BatchEventsMax { get; set; }

    TimeSpan BatchLinger { get; set; }

    int ConcurrentBatchesMax { get; set; }
}

/// <summary>One change that the auto-tuner made.</summary>
/// <param name="Process">The machine's name and the process id.</param>
/// <param name="Setting">BatchEventsMax, BatchLinger (in milliseconds) or ConcurrentBatchesMax.</param>
/// <param name="Outcome">
/// kept or reverted after a trial, or backed_off if failures or a lack of memory undid an earlier step.
/// </param>
/// <param name="BeforePerS">The records per second in the interval before the change.</param>
/// <param name="AfterPerS">The same in the interval after it. Null for backed_off.</param>
sealed record TuningStep(
    string Process,
    string Setting,
    int From,
    int To,
    string Outcome,
    double BeforePerS,
    double? AfterPerS
)
{
    /// <summary>When the outcome was decided. It is stored in a column, and set when the step is read.</summary>
    public DateTime At { get; init; }
}
