namespace Pipeline.Features.Statistics.PayableHours;

/// <summary>What a rate pays for.</summary>
static class PayUnit
{
    public const string Hour = "hour",
        AcceptedTask = "accepted_task",
        Submission = "submission",
        Annotation = "annotation",
        Review = "review";

    public static readonly string[] All = [Hour, AcceptedTask, Submission, Annotation, Review];

    /// <summary>
    /// The kinds of work that a rate in this unit doesn't pay for. Hours measure all work. A count measures either
    /// annotating or reviewing, and never the time.
    /// </summary>
    public static string[] NotMeasuredBy(string unit) =>
        unit switch
        {
            Hour => [],
            Review => [Hour, Submission],
            _ => [Hour, Review],
        };

    /// <summary>Divides last, so that half a cent is always rounded up.</summary>
    /// <param name="quantity">Seconds for <see cref="Hour"/>, otherwise a count.</param>
    public static decimal Amount(string unit, decimal rate, decimal quantity, int decimals) =>
        Math.Round(
            rate * quantity / (unit == Hour ? TimeSpan.SecondsPerHour : 1),
            decimals,
            MidpointRounding.AwayFromZero
        );
}
