using System.Security.Cryptography;
using Pipeline.Analysis.EventInputs;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Hosting.Privacy;
using Pipeline.Metrics;

namespace Pipeline.Analysis.Schedules;

/// <summary>Whether a schedule runs once, or once for each project, user or group.</summary>
enum ScheduleFanOut
{
    /// <summary>Once, for the named project or user.</summary>
    None,
    Project,

    /// <summary>Each user of each project.</summary>
    User,

    /// <summary>Each value of an event's field, tool, version, task or session.</summary>
    Group,
}

/// <summary>Selects the stored events that a schedule analyzes.</summary>
/// <param name="Window">The length of the time range. See <see cref="Schedule.GetWindow"/>.</param>
/// <param name="MinDays">Skips users or projects with fewer days of annotation work in the window.</param>
/// <param name="MinUsers">Skips projects with fewer annotators.</param>
sealed record ScheduleInput(
    string Metric,
    string? Bucket,
    TimeSpan Window,
    ScheduleFanOut Each,
    string? ProjectId,
    string? UserId,
    int MinDays,
    int MinUsers
)
{
    /// <summary>Whether the input has one value per event or one row per user, instead of time buckets.</summary>
    public bool HasNoBuckets => !StoredInputs.HasBuckets(Metric);

    public BucketUnit Unit =>
        Bucket switch
        {
            "minute" => BucketUnit.Minute,
            "hour" => BucketUnit.Hour,
            "week" => BucketUnit.Week,
            _ => BucketUnit.Day,
        };

    /// <summary>Whether the unfinished bucket follows the window.</summary>
    public bool IncludesCurrent { get; init; }

    /// <summary>Whether buckets and users without a value are left out.</summary>
    public bool SkipEmpty { get; init; }

    /// <summary>
    /// If set, the schedule has no algorithm, and fires for each group that has had no event for this long.
    /// </summary>
    public TimeSpan? SilentFor { get; init; }

    /// <summary>Whether the results can hold a user's id or the value of a field.</summary>
    public bool IsPersonal =>
        UserId is not null
        || Each == ScheduleFanOut.User
        || Metric == StoredInputs.UserFeatures
        || Event is not null && EventQueryRequest.HasFieldValues(EventsWithAllKeys);

    /// <summary>The query of events, grouped by the keys that split it into jobs or columns.</summary>
    public EventsInput EventsWithAllKeys => Event! with { GroupBy = [.. EachKeys.Union(Event.GroupBy ?? [])] };

    /// <summary>The query of events, without a window. Null for a work metric.</summary>
    public EventsInput? Event { get; init; }

    /// <summary>The key of <see cref="ScheduleFanOut.Group"/>, such as <c>data.sensor</c>.</summary>
    public string? GroupKey { get; init; }

    /// <summary>The keys that split events into jobs.</summary>
    public string[] EachKeys =>
        Each switch
        {
            ScheduleFanOut.Project => ["project_id"],
            ScheduleFanOut.User => ["project_id", "user_id"],
            ScheduleFanOut.Group => [GroupKey!],
            _ => [],
        };

    /// <summary>Identifies the senders that <see cref="SilentFor"/> watches, so that a new limit forgets none.</summary>
    public byte[]? DigestSenders() =>
        SilentFor is null
            ? null
            : SHA256.HashData(
                JsonSerializer.SerializeToUtf8Bytes<object?[]>([
                    Event!.Type is null ? Event.Name : new[] { Event.Type, Event.Name },
                    EventQueryRequest.ReadConditions(Event).Select(filter => $"{filter}"),
                    EachKeys,
                    ProjectId,
                    UserId,
                    Window,
                ])
            );

    /// <summary>The metric in alerts and charts, such as <c>p95 of data.points of lidar_frame_loaded</c>.</summary>
    public string MetricLabel => Describe(filter => filter.IsComparison);

    /// <summary>The metric in a reason. It also has codes, such as the 500 of <c>data.status=500</c>.</summary>
    public string MetricInFull =>
        Describe(filter => filter.IsComparison || filter.Value.Length <= 4 && !PersonFields.HoldsId(filter.Key));

    /// <summary>Leaves out the values that may be personal data, because an erasure doesn't change the schedule.</summary>
    string Describe(Predicate<KeyFilter> showsNumber) =>
        Event is null ? Metric
        : SilentFor is not null ? $"minutes since the last {Event.NameOrType}"
        : Metric == "count" ? $"count of {Event.NameOrType}"
        : Metric == "share" ? $"share of {DescribeShare(showsNumber)} in {Event.NameOrType}"
        : Metric == "distinct_count" ? $"distinct {Event.Distinct} of {Event.NameOrType}"
        : $"{Metric} of {string.Join(" and ", Event.Fields)} of {Event.NameOrType}";

    string DescribeShare(Predicate<KeyFilter> showsNumber) =>
        string.Join(
            " and ",
            from filter in KeyFilter.ParseAll(Event!.Share)
            let showsValue = filter.Value == "null"
                || bool.TryParse(filter.Value, out _)
                || filter.Number is not null && showsNumber(filter)
            group showsValue ? $"{filter}" : filter.Key by (filter.Key, filter.Operator) into same
            select string.Join(same.Key.Operator == "=" ? " or " : " and ", same.Distinct())
        );

    /// <summary>
    /// Selects a job's events. A job without the subject of <see cref="Each"/> requests all groups.
    /// </summary>
    public EventsInput SelectEvents(ScheduledRun run)
    {
        var events = Event!;
        if (run is { GroupLabel: not null, GroupValue: null })
            return events with
            {
                // Any other filter with = for this key would add its events to the group.
                Conditions =
                [
                    .. (events.Conditions ?? []).Where(text =>
                        KeyFilter.Parse(text) is not { Operator: "=" } filter || filter.Key != GroupKey
                    ),
                    $"{new KeyFilter(GroupKey!, "=", "null")}",
                ],
            };
        if (run.GroupValue is { } group)
            return events with
            {
                Filter = new Dictionary<string, string>(events.Filter?.AsEnumerable() ?? []) { [GroupKey!] = group },
            };
        var lacksSubject = Each switch
        {
            ScheduleFanOut.Group => true,
            ScheduleFanOut.Project => run.ProjectId is null,
            ScheduleFanOut.User => run.UserId is null,
            _ => false,
        };
        return lacksSubject ? events with { GroupBy = EachKeys } : events;
    }
}
