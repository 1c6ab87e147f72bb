namespace Pipeline.Features.Statistics.Windows;

/// <summary>A window and the pause that ends active time.</summary>
class ActiveTimeQuery : WindowQuery
{
    [FromQuery(Name = "gap_s"), Range(TimeLimits.GapSecondsMin, TimeLimits.GapSecondsMax)]
    [Description("The longest pause that counts as active time, in seconds: 30 to 600. Default: 100.")]
    public int? Gap { get; init; }

    internal override Problem? Read(string? userId, string? projectId, out MetricsQuery query)
    {
        var problem = base.Read(userId, projectId, out query);
        query = query with { GapSeconds = Gap ?? TimeLimits.GapSecondsDefault };
        return problem;
    }
}

/// <summary>A window and the filters on its events.</summary>
class FilteredQuery : ActiveTimeQuery
{
    [FromQuery(Name = "tool"), Description("Only events of this tool. Metrics that need time are then null.")]
    public string? Tool { get; init; }

    [FromQuery(Name = "annotation_type")]
    [Description("Only annotation events of this type. Metrics that need time are then null.")]
    public string? AnnotationType { get; init; }

    internal override Problem? Read(string? userId, string? projectId, out MetricsQuery query)
    {
        if (base.Read(userId, projectId, out query) is { } problem)
            return problem;
        query = query with { Tool = Tool, AnnotationType = AnnotationType };
        return CheckName("tool", Tool) ?? CheckName("annotation_type", AnnotationType);
    }

    static Problem? CheckName(string parameter, string? value) =>
        value is null || IdRules.IsValid(value)
            ? null
            : Problem.InvalidParameter(parameter, "must have 1 to 128 characters and no control characters.");
}

/// <summary>The parameters of an endpoint that can return a series.</summary>
sealed class StatisticsQuery : FilteredQuery
{
    public const string BucketDescription =
        "Adds a series by hour, day, week (from Monday) or month. Requires from or days.";

    [FromQuery(Name = "bucket"), AllowedValues("hour", "day", "week", "month"), Description(BucketDescription)]
    public string? Bucket { get; init; }

    internal override Problem? Read(string? userId, string? projectId, out MetricsQuery query) =>
        base.Read(userId, projectId, out query) ?? SplitIntoBuckets(Bucket, ref query);
}
