namespace Pipeline.Features.Imports.Cvat;

/// <summary>
/// A row of CVAT's <c>events</c> table, from a webhook or an export. The fields are defined in cvat-ai/cvat:
/// cvat/apps/events (event.py, handlers.py, serializers.py) and cvat-core/src (event.ts, logger.ts).
/// </summary>
sealed record CvatEvent
{
    /// <summary>
    /// A longer duration means that the clock was set back: CVAT stores a negative duration as 2³² − n.
    /// </summary>
    const long DurationMsMax = 24 * 60 * 60 * 1000;

    /// <summary>CVAT's request ids are UUIDs.</summary>
    const int RequestIdCharactersMax = 100;

    static readonly DateTimeOffset Earliest = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero),
        Latest = new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>The formats of Python and ClickHouse. CVAT's times are UTC even without an offset.</summary>
    static readonly string[] TimeFormats = ["yyyy-MM-dd HH:mm:ss.FFFFFFFK", "yyyy-MM-ddTHH:mm:ss.FFFFFFFK"];

    /// <summary>In the form VERB:NOUN.</summary>
    public required string Scope { get; init; }

    /// <summary>Truncated to milliseconds as in CVAT's table. The browser and the server send more digits.</summary>
    public required DateTimeOffset Timestamp { get; init; }

    /// <summary>True for a user's action in the browser, false for an event of the server.</summary>
    public bool IsFromBrowser { get; init; }

    public string? ObjName { get; init; }
    public long? ObjId { get; init; }
    public string? ObjVal { get; init; }
    public long? Count { get; init; }

    /// <summary>In milliseconds.</summary>
    public long? Duration { get; init; }
    public long? ProjectId { get; init; }
    public long? TaskId { get; init; }
    public long? JobId { get; init; }
    public long? UserId { get; init; }
    public string? UserName { get; init; }

    /// <summary>A JSON document.</summary>
    public string? Payload { get; init; }

    /// <summary>
    /// The event's identity. CVAT's events have no id, so the key combines fields that distinguish events and that
    /// CVAT's table stores unchanged.
    /// </summary>
    public string Key =>
        string.Join('|', Scope, Timestamp.ToUnixTimeMilliseconds(), UserId, ProjectId, TaskId, JobId, ObjName, ObjId);

    /// <param name="field">Returns the value of a field as text, or null if it is missing.</param>
    /// <param name="location">Where the event is in the file.</param>
    /// <returns>Null if the event was rejected.</returns>
    public static CvatEvent? Read(Func<string, string?> field, string location, ImportSession session)
    {
        string? invalid = null;
        var (scope, time) = (Text("scope"), Text("timestamp"));
        if (scope is null || time is null)
            return Reject("missing_field", "The event has no scope or no timestamp. Both are required.");
        if (scope.Length > EventLimits.KeyCharactersMax)
            return Reject(
                "invalid_value",
                $"scope is {NearNames.Shown(scope)}. Expected a CVAT scope, such as draw:object."
            );
        if (ParseTime(time) is not { } timestamp)
            return Reject(
                "invalid_timestamp",
                $"timestamp is {NearNames.Shown(time)}. Expected Unix seconds or a UTC time such as 2026-05-04 09:30:00.250. "
                    + "Send the export exactly as CVAT saved it, because spreadsheet programs reformat times."
            );
        var parsed = new CvatEvent
        {
            Scope = scope,
            Timestamp = timestamp,
            IsFromBrowser = Text("source") == "client",
            ObjName = Text("obj_name"),
            ObjId = Whole("obj_id"),
            ObjVal = Text("obj_val"),
            Count = Whole("count"),
            Duration = Whole("duration") is { } ms and >= 0 and <= DurationMsMax ? ms : null,
            ProjectId = Whole("project_id"),
            TaskId = Whole("task_id"),
            JobId = Whole("job_id"),
            UserId = Whole("user_id"),
            UserName = Text("user_name"),
            Payload = Text("payload"),
        };
        return invalid is null ? parsed : Reject("invalid_value", $"{invalid}. Expected a whole number.");

        // ClickHouse writes null as \N.
        string? Text(string name) => field(name)?.Trim() is { Length: > 0 } text && text != "\\N" ? text : null;

        long? Whole(string name)
        {
            if (Text(name) is not { } text)
                return null;
            // Some programs write 5 as 5.0 if the column has missing values.
            var whole = text.EndsWith(".0", StringComparison.Ordinal) ? text[..^2] : text;
            if (long.TryParse(whole, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
                return number;
            invalid ??= $"{name} is {NearNames.Shown(text)}";
            return null;
        }

        CvatEvent? Reject(string reason, string detail)
        {
            session.Reject(location, reason, detail);
            return null;
        }
    }

    /// <summary>For an event such as <c>create:shapes</c>, the ids of the changed objects.</summary>
    public List<long>? ObjectIds() =>
        FromPayload(payload =>
            payload
                .GetProperty(Scope.Split(':')[^1])
                .EnumerateArray()
                .Select(item => item.GetProperty("id").GetInt64())
                .ToList()
        );

    /// <summary>The HTTP request that caused an event of the server.</summary>
    public CvatRequest? Request() =>
        FromPayload(payload =>
        {
            var request = payload.GetProperty("request");
            return new CvatRequest(
                request.GetProperty("id").GetString() is { Length: > 0 and <= RequestIdCharactersMax } id
                && !id.Any(char.IsControl)
                    ? id
                    : null,
                request.TryGetProperty("user_agent", out var agent) && agent.ValueKind == JsonValueKind.Null
            );
        });

    /// <summary>
    /// Whether the event comes from a merge of consensus replicas. CVAT then completes their parent job in the
    /// background, and attributes that to the manager who started the merge.
    /// </summary>
    public bool IsMerge() =>
        (Scope, ObjName, ObjVal) is ("update:job", "state", "completed") && Request() is { IsBackground: true };

    /// <returns>
    /// The value found in the payload, or null if the payload is truncated or has a different structure.
    /// </returns>
    public T? FromPayload<T>(Func<JsonElement, T?> find)
        where T : class
    {
        try
        {
            return Payload is null ? null : find(JsonSerializer.Deserialize<JsonElement>(Payload));
        }
        catch (Exception e)
            when (e is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            return null;
        }
    }

    static DateTimeOffset? ParseTime(string text)
    {
        DateTimeOffset time;
        if (decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds))
        {
            if (seconds > Latest.ToUnixTimeSeconds())
                return null;
            time = DateTimeOffset.FromUnixTimeMilliseconds((long)(seconds * 1000));
        }
        else if (
            !DateTimeOffset.TryParseExact(
                text,
                TimeFormats,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal,
                out time
            )
        )
            return null;
        return time >= Earliest && time < Latest ? time.AddTicks(-(time.Ticks % TimeSpan.TicksPerMillisecond)) : null;
    }
}

/// <param name="Id">A background job has the id of the request that started it.</param>
/// <param name="IsBackground">
/// Whether a background job logged the event. It has no HTTP headers, so its user agent is null. Older versions of CVAT
/// don't log the user agent at all.
/// </param>
sealed record CvatRequest(string? Id, bool IsBackground);
