using System.Buffers;
using System.Security.Cryptography;
using Pipeline.Analysis.NamedEvents;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Metrics;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Schedules;

/// <summary>Whether a schedule runs once, or once for each project, user or group.</summary>
enum ScheduleFanOut
{
    /// <summary>Once, for the named project or user.</summary>
    None,
    Project,

    /// <summary>Each user of each project.</summary>
    User,

    /// <summary>Each value of a named event's field, tool, version, task or session.</summary>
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

    /// <summary>The named event to analyze, without a window. Null for a work metric.</summary>
    public EventsInput? Event { get; init; }

    /// <summary>The key of <see cref="ScheduleFanOut.Group"/>, such as <c>data.sensor</c>.</summary>
    public string? GroupKey { get; init; }

    /// <summary>The keys that split named events into jobs.</summary>
    public string[] EachKeys =>
        Each switch
        {
            ScheduleFanOut.Project => ["project_id"],
            ScheduleFanOut.User => ["project_id", "user_id"],
            ScheduleFanOut.Group => [GroupKey!],
            _ => [],
        };

    /// <summary>The metric in alerts and charts, such as <c>p95 of data.points of lidar_frame_loaded</c>.</summary>
    public string MetricLabel =>
        Event is null ? Metric
        : Metric == "count" ? $"count of {Event.Name}"
        : Metric == "share"
            ? $"share of {string.Join(" and ", KeyFilter.ParseAll(Event.Share)!.Select(Describe))} in {Event.Name}"
        : Metric == "distinct_count" ? $"distinct {Event.Distinct} of {Event.Name}"
        : $"{Metric} of {Event.Value} of {Event.Name}";

    /// <summary>Leaves out a value that may be personal data, because an erasure doesn't change the label.</summary>
    static string Describe(KeyFilter filter) =>
        filter.IsComparison || filter.Value is "true" or "false" ? filter.ToString() : filter.Key;

    /// <summary>Selects a job's named events. A job without the subject of <see cref="Each"/> requests all groups.</summary>
    public EventsInput SelectEvents(string? projectId, string? userId, string? group)
    {
        var events = Event!;
        if (Each == ScheduleFanOut.Group && group is not null)
            return events with
            {
                Filter = new Dictionary<string, string>(events.Filter?.AsEnumerable() ?? []) { [GroupKey!] = group },
            };
        var lacksSubject = Each switch
        {
            ScheduleFanOut.Group => true,
            ScheduleFanOut.Project => projectId is null,
            ScheduleFanOut.User => userId is null,
            _ => false,
        };
        return lacksSubject ? events with { GroupBy = EachKeys } : events;
    }
}

/// <summary>Selects the arrays of the result that Grafana charts and InfluxDB stores.</summary>
/// <param name="Rows">Arrays with one value per time bucket or user in the input.</param>
/// <param name="Ahead">Arrays with one value per bucket after the window, such as a forecast.</param>
sealed record SchedulePoints(IReadOnlyList<string> Rows, IReadOnlyList<string> Ahead);

/// <summary>An analysis of stored events that runs at fixed times.</summary>
sealed record Schedule(
    string Name,
    string Tenant,
    string Algorithm,
    DueTimes Due,
    ScheduleInput Input,
    SchedulePoints Points
)
{
    public JsonObject? Parameters { get; init; }

    public AnalysisPriority Priority { get; init; }

    public int TimeoutMs { get; init; }

    /// <summary>The line numbers of these fields in the file.</summary>
    public (long Algorithm, long Metric) Lines { get; init; }

    BucketUnit Unit =>
        Input.Bucket switch
        {
            "hour" => BucketUnit.Hour,
            "week" => BucketUnit.Week,
            _ => BucketUnit.Day,
        };

    /// <summary>
    /// Returns the time range to analyze. It ends with the last complete bucket in the schedule's time zone, because a
    /// partial day would look unproductive.
    /// </summary>
    public (DateTime From, DateTime To) GetWindow(DateTime due)
    {
        var to = TimeBuckets.Begin(due, Unit, Due.Zone);
        if (Unit == BucketUnit.Hour || Input.Window.Ticks % TimeSpan.TicksPerDay != 0)
            return (to - Input.Window, to);
        // Count calendar days, which may have 23 or 25 hours.
        var date = DateOnly.FromDateTime(TimeZoneInfo.ConvertTimeFromUtc(to, Due.Zone));
        return (TimeBuckets.Begin(date.AddDays(-(int)Input.Window.TotalDays), Due.Zone), to);
    }

    /// <summary>Enumerates the start times of the buckets, beginning at <paramref name="from"/>.</summary>
    public IEnumerable<DateTime> EnumerateBuckets(DateTime from)
    {
        for (var time = from; ; time = TimeBuckets.Next(time, Unit, Due.Zone))
            yield return time;
    }

    public (NewJob Job, byte[] Request) Request(ScheduledRun run) =>
        Request(run.DueAt, run.ProjectId, run.UserId, run.GroupValue);

    /// <summary>Creates the job and request for one run. Every process computes the same bytes.</summary>
    public (NewJob Job, byte[] Request) Request(DateTime due, string? projectId, string? userId, string? group = null)
    {
        // Hash the ids, because a request id is limited in length and must not reveal the user.
        var ids = group is null ? $"{projectId}\n{userId}" : $"{projectId}\n{userId}\n{group}";
        var subject = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(ids)))[..16];
        var id = string.Create(
            CultureInfo.InvariantCulture,
            $"{Topics.ScheduledRequests}{Name}/{due:yyyyMMdd'T'HHmm'Z'}/{subject}"
        );
        var request = SerializeRequest(id, due, projectId, userId, group);
        return (new NewJob(new JobKey(Tenant, id), SHA256.HashData(request), Algorithm, Priority), request);
    }

    byte[] SerializeRequest(string id, DateTime due, string? projectId, string? userId, string? group)
    {
        var (from, to) = GetWindow(due);
        var buffer = new ArrayBufferWriter<byte>();
        // Use relaxed escaping like other producers, so that the user id appears literally in the bytes.
        using var json = new Utf8JsonWriter(
            buffer,
            new JsonWriterOptions { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping }
        );
        json.WriteStartObject();
        json.WriteString("request_id", id);
        json.WriteString("algorithm", Algorithm);
        if (Parameters is not null)
        {
            json.WritePropertyName("parameters");
            Parameters.WriteTo(json);
        }
        json.WriteString("priority", Priority.Name());
        json.WriteStartObject("input");
        json.WriteStartObject("events");
        if (Input.Event is null)
            json.WriteString("metric", Input.Metric);
        else
            NamedEventRequest.WriteFields(json, Input.SelectEvents(projectId, userId, group));
        if (projectId is not null)
            json.WriteString("project_id", projectId);
        if (userId is not null)
            json.WriteString("user_id", userId);
        json.WriteString("from", from);
        json.WriteString("to", to);
        if (Input.Bucket is not null)
            json.WriteString("bucket", Input.Bucket);
        if (Due.Zone.Id != TimeZoneInfo.Utc.Id && !Input.HasNoBuckets)
            json.WriteString("tz", Due.Zone.Id);
        json.WriteEndObject();
        json.WriteEndObject();
        json.WriteStartObject("options");
        json.WriteNumber("timeout_ms", TimeoutMs);
        json.WriteEndObject();
        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenSpan.ToArray();
    }
}
