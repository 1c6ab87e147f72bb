namespace Pipeline.Features.Imports.Accounting;

/// <summary>Why work doesn't count. For a rejected row, the code is the rejection's error code.</summary>
sealed record LeftOutReason(string Code, string Detail, bool NeedsAttention = true)
{
    public const string OutlierCode = "outlier";

    /// <summary>Whether the row is held, so that it isn't stored as uncounted work a second time.</summary>
    public bool IsHeld { get; init; }

    public static readonly LeftOutReason AlreadyImported = new(
        "already_imported",
        "This work was imported before, and it counts once.",
        false
    );

    public static readonly LeftOutReason Duplicate = new(
        "duplicate",
        "The file has this work more than once, and it counts once.",
        false
    );

    public static readonly LeftOutReason NoWork = new("no_work", "These rows don't describe any work.", false);

    public static readonly LeftOutReason Automatic = new(
        "automatic",
        "No known person did this work. For example, it was uploaded to the tool, or a model did it.",
        false
    );

    public static readonly LeftOutReason Overlap = new(
        "overlap",
        "The same person has other work in the file at the same time. That time is paid once."
    );

    public static readonly LeftOutReason ActiveTime = new(
        "active_time",
        $"This work is paid by active time, which includes pauses of up to {Metrics.TimeLimits.GapSecondsDefault} "
            + "seconds and is counted in steps of 10 seconds. Negative hours are time that this adds.",
        false
    );

    public static LeftOutReason Outlier(TimeSpan limit) =>
        new(
            OutlierCode,
            $"A duration of more than {limit.TotalMinutes:0.##} minutes isn't paid, because the tool was probably "
                + "left open. If it was work, add the hours as an entry, or have an operator raise the limit "
                + "(--longest-duration) and replay."
        );
}
