using System.Security.Cryptography;
using Pipeline.Hosting.Yaml;
using Pipeline.Sinks.EventQueries;

namespace Pipeline.Analysis.Schedules;

/// <summary>Reads one schedule. Unknown fields are errors, so that typos don't go unnoticed.</summary>
static class ScheduleEntry
{
    static readonly string[] ScheduleFields =

        [
            "name",
            "tenant",
            "algorithm",
            "parameters",
            "cron",
            "time_zone",
            "input",
            "points",
            "priority",
            "timeout_seconds",
            "recent_buckets",
            "title",
        ],
        InputFields =

        [
            "metric",
            "bucket",
            "window",
            "each",
            "project_id",
            "user_id",
            "least_days",
            "least_users",
            "name",
            "type",
            "value",
            "filter",
            "group_by",
            "distinct",
            "share",
            "include_current",
            "skip_empty",
            "silent_for",
        ],
        EventFields = ["value", "filter", "group_by", "distinct", "share"],
        PointFields = ["rows", "ahead"];

    /// <param name="file">The file's name, for the messages.</param>
    /// <exception cref="ScheduleException"/>
    public static Schedule Read(string file, Node node)
    {
        var fields = new YamlFields(file, node, ScheduleFields);
        var name = fields.GetRequiredString("name");
        if (name.Length > 64 || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
            throw fields.Error("name", "name must have at most 64 letters, digits, hyphens and underscores.");
        if (fields.GetString("title") is { } title && (title.Length > 100 || title.Any(char.IsControl)))
            throw fields.Error("title", "title must have at most 100 characters, and no control characters.");
        if (!AnalysisPriorities.TryParse(fields.GetString("priority") ?? "low", out var priority))
            throw fields.Error("priority", "priority must be high, normal or low.");
        var points = fields.GetMapping("points", PointFields);
        var input = fields.GetMapping("input", InputFields) ?? throw fields.Error("input", "input is required.");
        var isSilence = input.Has("silent_for");
        var schedule = new Schedule(
            name,
            fields.GetString("tenant") ?? Topics.DefaultTenant,
            isSilence ? "" : fields.GetRequiredString("algorithm"),
            ReadDueTimes(fields),
            isSilence ? ReadSilence(fields, input) : ReadInput(input),
            new SchedulePoints(points?.GetStrings("rows") ?? [], points?.GetStrings("ahead") ?? [])
        )
        {
            Title = fields.GetString("title"),
            Parameters = fields.GetObject("parameters"),
            Priority = priority,
            TimeoutMs = fields.GetInt32("timeout_seconds", 300, AnalysisLimits.TimeoutMsMax / 1000) * 1000,
            RecentBuckets = fields.Has("recent_buckets") ? fields.GetInt32("recent_buckets", 1, 1000) : null,
            Lines = (fields.GetLine("algorithm"), input.GetLine("metric")),
            Digest = SHA256.HashData(
                JsonSerializer.SerializeToUtf8Bytes(
                    ScheduleFields.Except(["title"]).Where(fields.Has).ToDictionary(f => f, fields.GetValue)
                )
            ),
        };
        if (schedule.Input.IncludesCurrent && !CanOnlyUnderReport(schedule))
            throw input.Error(
                "include_current",
                "include_current needs the algorithm threshold, with only max for a count or the metric max, or with only min for the metric min. Otherwise, an unfinished bucket could raise a false alert."
            );
        if (schedule is { Input.SkipEmpty: true, Points.Ahead.Count: > 0 })
            throw input.Error(
                "skip_empty",
                "skip_empty can't be combined with points.ahead, because the steps of a forecast would no longer be buckets."
            );
        // A changed digest starts a run, so a schedule whose query has become invalid doesn't keep its last state.
        if (ScheduleFaults.FindInQuery(schedule.Input) is { } invalid)
            return schedule with { Fault = invalid, Digest = SHA256.HashData([.. schedule.Digest, 0]) };
        schedule = schedule with { Outline = ScheduleOutline.Write(schedule, input) };
        if (isSilence)
            return schedule;
        // Validate a sample request now. Otherwise an invalid schedule would fail on every run.
        var (_, request) = schedule.Request(
            new(name, DateTime.UnixEpoch, schedule.Input.ProjectId, schedule.Input.UserId)
        );
        return AnalysisRequestReader.Read(request, out _) is { } fault
            ? throw fields.Error(fault.Path.Split('/').ElementAtOrDefault(1) ?? "name", fault.Message)
            : schedule;
    }

    /// <summary>Whether later events in a bucket can only take its value further past the limit.</summary>
    static bool CanOnlyUnderReport(Schedule schedule)
    {
        var input = schedule.Input;
        var onlyRises = input.Event is null
            ? input.Metric is "events" or "total_annotations" or "annotations_completed" or "errors" or "items"
            : input.Metric is "count" or "distinct_count" or "max";
        return schedule.Algorithm == "threshold"
            && (
                onlyRises
                    ? schedule.Parameters?["min"] is null
                    : input.Metric == "min" && schedule.Parameters?["max"] is null
            );
    }

    static ScheduleInput ReadSilence(YamlFields fields, YamlFields input)
    {
        string[] allowed = ["silent_for", "name", "type", "filter", "each", "project_id", "user_id", "window"];
        var unused = InputFields.Except(allowed).FirstOrDefault(input.Has)
            ?? Array.Find(["algorithm", "parameters", "points", "recent_buckets"], fields.Has);
        if (unused is not null || !SelectsEvents(input))
            throw input.Error(
                "silent_for",
                unused is null
                    ? "silent_for requires input.name or input.type."
                    : $"silent_for can't be combined with {unused}."
            );
        var silentFor = ReadDuration(input, "silent_for");
        var window = input.Has("window") ? ReadDuration(input, "window") : TimeSpan.FromDays(7);
        return window > silentFor
            ? ReadSubjects(input) with
            {
                Bucket = "minute",
                Window = window,
                SilentFor = silentFor,
            }
            : throw input.Error(
                "window",
                "window is how far back a new schedule looks for senders, so it must be longer than silent_for. The default is 7d."
            );
    }

    /// <summary>Reads the fields that select the events and split them into jobs.</summary>
    static ScheduleInput ReadSubjects(YamlFields input)
    {
        var (project, user, each) = (input.GetString("project_id"), input.GetString("user_id"), ReadEach(input));
        var groupKey = each == ScheduleFanOut.Group ? input.GetString("each") : null;
        var named = ReadEvent(input, groupKey);
        if (named is null && each == ScheduleFanOut.None && project is null && user is null)
            throw input.Error("each", "one of the fields name, type, each, project_id and user_id is required.");
        if (each is ScheduleFanOut.Project or ScheduleFanOut.User && user is not null)
            throw input.Error("user_id", "user_id can't be combined with each.");
        foreach (
            var (field, isAllowed) in ((string, bool)[])
                [("least_days", each != ScheduleFanOut.None), ("least_users", each == ScheduleFanOut.Project)]
        )
            if (!isAllowed && input.GetString(field) is not null)
                throw input.Error(
                    field,
                    $"{field} requires the field each{(field == "least_users" ? ": project" : "")}."
                );
        var metric = named?.Metric ?? input.GetRequiredString("metric");
        if (
            metric == StoredInputs.UserFeatures
            && (project is null && each != ScheduleFanOut.Project || user is not null || each == ScheduleFanOut.User)
        )
            throw input.Error(
                "metric",
                "user_features compares the users of a project, so it requires each: project or a project_id, and no user_id."
            );
        var (minDays, minUsers) = (input.GetInt32("least_days", 1, 10_000), input.GetInt32("least_users", 1, 10_000));
        return new ScheduleInput(metric, null, default, each, project, user, minDays, minUsers)
        {
            Event = named,
            GroupKey = groupKey,
        };
    }

    static ScheduleInput ReadInput(YamlFields fields)
    {
        var input = ReadSubjects(fields) with
        {
            Bucket = fields.GetString("bucket"),
            Window = ReadDuration(fields, "window"),
            IncludesCurrent = fields.GetBoolean("include_current"),
            SkipEmpty = fields.GetBoolean("skip_empty"),
        };
        var (length, bucketsMax) = input.Bucket switch
        {
            "minute" when input.Event is not null => (TimeSpan.FromMinutes(1), 24 * 60),
            "hour" => (TimeSpan.FromHours(1), StoredInputs.BucketsMax),
            null or "day" => (TimeSpan.FromDays(1), StoredInputs.BucketsMax),
            "week" => (TimeSpan.FromDays(7), StoredInputs.BucketsMax),
            _ => throw fields.Error(
                "bucket",
                "bucket must be hour, day or week. With name or type, it can also be minute."
            ),
        };
        if (input.Bucket is not null && input.HasNoBuckets)
            throw fields.Error("bucket", $"the metric {input.Metric} takes no bucket.");
        return input.Window < length || input.Window / length > bucketsMax
            ? throw fields.Error("window", $"window must cover 1 to {bucketsMax} buckets.")
            : input;
    }

    static bool SelectsEvents(YamlFields input) => input.Has("name") || input.Has("type");

    /// <summary>Reads the fields of a query of events with the rules of a request.</summary>
    static EventsInput? ReadEvent(YamlFields input, string? groupKey)
    {
        if (!SelectsEvents(input))
            return groupKey is not null || EventFields.Any(input.Has)
                ? throw input.Error(
                    "name",
                    "value, filter, group_by, distinct, share, and each with a key require input.name or input.type."
                )
                : null;
        if (input.Has("least_users"))
            throw input.Error("least_users", "least_users can't be combined with name or type.");
        var json = new JsonObject
        {
            ["value"] = input.GetValue("value"),
            ["filter"] = input.GetValue("filter"),
            ["group_by"] = input.GetValue("group_by"),
            ["share"] = input.GetValue("share"),
        };
        foreach (var field in (string[])["name", "type", "metric", "distinct", "project_id", "user_id"])
            json[field] = input.GetString(field);
        var sample = $$$"""{"algorithm":"sum","input":{"events":{{{json.ToJsonString()}}} }}""";
        if (AnalysisRequestReader.Read(Encoding.UTF8.GetBytes(sample), out var request) is { } fault)
            throw input.Error(fault.Path.Split('/').ElementAtOrDefault(3) ?? "name", fault.Message);
        var named = (EventsInput)request!.Input!;
        return groupKey is not null && (named.Conditions?.Count ?? named.Filter?.Count) >= EventQuery.FiltersMax
            ? throw input.Error("filter", $"filter and each take up to {EventQuery.FiltersMax} keys together.")
            : named;
    }

    static DueTimes ReadDueTimes(YamlFields fields)
    {
        try
        {
            return DueTimes.Parse(fields.GetRequiredString("cron"), ReadTimeZone(fields));
        }
        catch (FormatException e)
        {
            throw fields.Error("cron", e.Message);
        }
    }

    static TimeZoneInfo ReadTimeZone(YamlFields fields)
    {
        if (fields.GetString("time_zone") is not { } name)
            return TimeZoneInfo.Utc;
        return TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone)
            ? zone
            : throw fields.Error(
                "time_zone",
                $"the time zone {name} is unknown on this machine. Use an IANA name, such as Europe/Berlin."
            );
    }

    static ScheduleFanOut ReadEach(YamlFields input) =>
        input.GetString("each") switch
        {
            null => ScheduleFanOut.None,
            "project" => ScheduleFanOut.Project,
            "user" => ScheduleFanOut.User,
            var key when key != "event_type" && EventQuery.IsFilterKey(key) => ScheduleFanOut.Group,
            _ => throw input.Error(
                "each",
                "each must be project or user. With name or type, it can also be data.FIELD, team, tool, version, task_id or session_id."
            ),
        };

    static TimeSpan ReadDuration(YamlFields input, string name) =>
        input.GetRequiredString(name) is [.. var digits, ('d' or 'h' or 'm') and var unit]
        && int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
        && count is >= 1 and <= 10_000
            ? TimeSpan.FromMinutes(
                count
                    * (
                        unit == 'd' ? 1440L
                        : unit == 'h' ? 60
                        : 1
                    )
            )
            : throw input.Error(name, $"{name} must be a number of minutes, days or hours, such as 30m, 90d or 24h.");
}
