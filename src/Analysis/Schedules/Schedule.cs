using System.Buffers;
using System.Security.Cryptography;
using Pipeline.Analysis.EventInputs;
using Pipeline.Metrics;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules;

/// <summary>Selects the arrays of the result that Grafana charts and InfluxDB stores.</summary>
/// <param name="Rows">Arrays with one value per time bucket or user in the input.</param>
/// <param name="Ahead">Arrays with one value per bucket after the window, such as a forecast.</param>
sealed record SchedulePoints(IReadOnlyList<string> Rows, IReadOnlyList<string> Ahead);

/// <summary>One job of a run.</summary>
/// <param name="ProjectId">Null for all of a user's projects.</param>
/// <param name="UserId">Null for all of a project's users.</param>
/// <param name="GroupValue">The value of <see cref="ScheduleInput.GroupKey"/>. Null for the events without it.</param>
/// <param name="GroupLabel">The key and the value, such as <c>data.sensor=front</c>.</param>
sealed record ScheduledRun(
    string Schedule,
    DateTime DueAt,
    string? ProjectId,
    string? UserId,
    string? GroupValue = null,
    string? GroupLabel = null
)
{
    /// <summary>0 for the run that the cron expression starts.</summary>
    public long RunId { get; init; }

    public Subject Subject => new(ProjectId, UserId, GroupLabel);
}

/// <summary>An analysis of stored events that runs at fixed times.</summary>
/// <param name="Algorithm">Empty if the input has <see cref="ScheduleInput.SilentFor"/>.</param>
sealed record Schedule(
    string Name,
    string Tenant,
    string Algorithm,
    DueTimes Due,
    ScheduleInput Input,
    SchedulePoints Points
)
{
    /// <summary>What the console shows instead of the name. A schedule of the API has it in its definition.</summary>
    public string? Title { get; init; }

    /// <summary>See <see cref="ScheduleOutline"/>. A schedule of the API has its whole definition instead.</summary>
    public string? Outline { get; init; }

    public JsonObject? Parameters { get; init; }

    public AnalysisPriority Priority { get; init; }

    public int TimeoutMs { get; init; }

    /// <summary>The line numbers of these fields in the file.</summary>
    public (long Algorithm, long Metric) Lines { get; init; }

    /// <summary>How many complete buckets can fire. Null for the default of the bucket's length.</summary>
    public int? RecentBuckets { get; init; }

    /// <summary>Whether the schedule was saved through the API.</summary>
    public bool IsStored { get; init; }

    /// <summary>Identifies the definition.</summary>
    public byte[] Digest { get; init; } = [];

    /// <summary>Why the query of events is invalid. The schedule loads, and is failing.</summary>
    public string? Fault { get; init; }

    /// <summary>Identifies the schedule among those of all tenants. A name has no slash.</summary>
    public string Key => $"{Tenant}/{Name}";

    /// <summary>The length of the buckets, as alerts and charts name it.</summary>
    public string? BucketName => Input.HasNoBuckets ? null : Input.Bucket ?? "day";

    BucketUnit Unit => Input.Unit;

    /// <summary>
    /// Returns the time range to analyze. By default, it ends with the last complete bucket in the schedule's time
    /// zone, because a partial day would look unproductive.
    /// </summary>
    public (DateTime From, DateTime To) GetWindow(DateTime due)
    {
        var end = TimeBuckets.Begin(due, Unit, Due.Zone);
        var to = Input.IncludesCurrent ? TimeBuckets.Next(end, Unit, Due.Zone) : end;
        if (Unit is BucketUnit.Hour or BucketUnit.Minute || Input.Window.Ticks % TimeSpan.TicksPerDay != 0)
            return (end - Input.Window, to);
        // Count calendar days, which may have 23 or 25 hours.
        return (TimeBuckets.DaysBefore(end, (int)Input.Window.TotalDays, Due.Zone), to);
    }

    /// <summary>
    /// Returns the time from which an anomaly fires. Four days keep an unusual Friday firing on Monday, when
    /// notifications resume. Buckets that ended after the previous run count too, because no run has judged them.
    /// </summary>
    public DateTime GetRecentFrom(DateTime due, DateTime? previousDue)
    {
        var from = (RecentBuckets, Unit) switch
        {
            ({ } count, _) => GetBucketBefore(due, count),
            (_, BucketUnit.Minute) => GetBucketBefore(due, 15),
            (_, BucketUnit.Hour) => GetBucketBefore(due, 4),
            (_, BucketUnit.Week) => GetBucketBefore(due, 1),
            _ => due.AddDays(-4),
        };
        return previousDue is { } previous && GetBucketBefore(previous, 0) is var start && start < from ? start : from;
    }

    /// <summary>Returns the start of the bucket that is this many buckets before the one with the time.</summary>
    public DateTime GetBucketBefore(DateTime time, int count) =>
        Enumerable
            .Range(0, count)
            .Aggregate(TimeBuckets.Begin(time, Unit, Due.Zone), (start, _) =>
                TimeBuckets.Begin(start.AddTicks(-1), Unit, Due.Zone)
            );

    /// <summary>Enumerates the start times of the buckets, beginning at <paramref name="from"/>.</summary>
    public IEnumerable<DateTime> EnumerateBuckets(DateTime from)
    {
        for (var time = from; ; time = TimeBuckets.Next(time, Unit, Due.Zone))
            yield return time;
    }

    /// <summary>Creates the job and request for one run. Every process computes the same bytes.</summary>
    public (NewJob Job, byte[] Request) Request(ScheduledRun run)
    {
        // Hash the ids, because a request id is limited in length and must not reveal the user.
        var ids = $"{run.ProjectId}\n{run.UserId}" + (run.GroupLabel is null ? "" : $"\n{run.GroupValue ?? "\0"}");
        var subject = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(ids)))[..16];
        var id = string.Create(
            CultureInfo.InvariantCulture,
            $"{Topics.ScheduledRequests}{Name}/{run.DueAt:yyyyMMdd'T'HHmm'Z'}/{subject}"
        );
        if (run.RunId != 0)
            id += $"/{run.RunId}";
        var request = SerializeRequest(id, run);
        return (new NewJob(new JobKey(Tenant, id), SHA256.HashData(request), Algorithm, Priority), request);
    }

    byte[] SerializeRequest(string id, ScheduledRun run)
    {
        var (projectId, userId) = (run.ProjectId, run.UserId);
        var (from, to) = GetWindow(run.DueAt);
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
            EventQueryRequest.WriteFields(json, Input.SelectEvents(run));
        if (projectId is not null)
            json.WriteString("project_id", projectId);
        if (userId is not null)
            json.WriteString("user_id", userId);
        json.WriteString("from", from);
        json.WriteString("to", to);
        if (Input.Bucket is not null)
            json.WriteString("bucket", Input.Bucket);
        if (Input.SkipEmpty)
            json.WriteBoolean("skip_empty", true);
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
