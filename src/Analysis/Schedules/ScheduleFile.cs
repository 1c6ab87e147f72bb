using Pipeline.Analysis.NamedEvents;
using Pipeline.Sinks.NamedEvents;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Pipeline.Analysis.Schedules;

/// <summary>A schedule file is invalid. The message names the line.</summary>
sealed class ScheduleException(string file, long line, string problem)
    : Exception($"{file}{(line > 0 ? $", line {line}" : "")}: {problem}");

/// <summary>Reads schedules from a YAML list. Unknown fields are errors, so that typos don't go unnoticed.</summary>
static class ScheduleFile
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
            "value",
            "filter",
            "group_by",
            "distinct",
            "share",
        ],
        EventFields = ["value", "filter", "group_by", "distinct", "share"],
        PointFields = ["rows", "ahead"];

    /// <returns>The error message, or null if the file is valid.</returns>
    public static string? Validate(string path)
    {
        try
        {
            Read(path);
            return null;
        }
        catch (ScheduleException e)
        {
            return e.Message;
        }
    }

    /// <exception cref="ScheduleException"/>
    public static IReadOnlyList<Schedule> Read(string path) => Parse(ReadText(path), Path.GetFileName(path));

    /// <exception cref="ScheduleException"/>
    public static string ReadText(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ScheduleException(Path.GetFileName(path), 0, e.Message);
        }
    }

    /// <param name="file">The file's name, for the messages.</param>
    /// <exception cref="ScheduleException"/>
    public static IReadOnlyList<Schedule> Parse(string text, string file)
    {
        var yaml = new YamlStream();
        try
        {
            yaml.Load(new StringReader(text));
        }
        catch (YamlException e)
        {
            throw new ScheduleException(file, e.Start.Line, e.Message);
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentException or FormatException)
        {
            // The parser throws these for some malformed input.
            throw new ScheduleException(file, 0, $"the file is not valid YAML ({e.Message})");
        }
        if (yaml.Documents.Count == 0)
            return [];
        if (yaml.Documents[0].RootNode is not YamlSequenceNode list)
            throw new ScheduleException(file, 1, "the file must contain a list of schedules.");
        var schedules = list.Children.Select(n => ReadSchedule(new YamlFields(file, n, ScheduleFields))).ToList();
        return schedules.CountBy(s => s.Name).FirstOrDefault(n => n.Value > 1) is { Key: { } duplicate }
            ? throw new ScheduleException(file, 1, $"two schedules are named {duplicate}. Names must be unique.")
            : schedules;
    }

    static Schedule ReadSchedule(YamlFields fields)
    {
        var name = fields.GetRequiredString("name");
        if (name.Length > 64 || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
            throw fields.Error("name", "name must have at most 64 letters, digits, hyphens and underscores.");
        if (!AnalysisPriorities.TryParse(fields.GetString("priority") ?? "low", out var priority))
            throw fields.Error("priority", "priority must be high, normal or low.");
        var points = fields.GetMapping("points", PointFields);
        var schedule = new Schedule(
            name,
            fields.GetString("tenant") ?? Topics.DefaultTenant,
            fields.GetRequiredString("algorithm"),
            ReadDueTimes(fields),
            ReadInput(fields),
            new SchedulePoints(points?.GetStrings("rows") ?? [], points?.GetStrings("ahead") ?? [])
        )
        {
            Parameters = fields.GetJson("parameters") as JsonObject,
            Priority = priority,
            TimeoutMs = fields.GetInt32("timeout_seconds", 300, AnalysisLimits.TimeoutMsMax / 1000) * 1000,
            Lines = (fields.GetLine("algorithm"), fields.GetMapping("input", InputFields)!.GetLine("metric")),
        };
        // Validate a sample request now. Otherwise an invalid schedule would fail on every run.
        var (_, request) = schedule.Request(DateTime.UnixEpoch, schedule.Input.ProjectId, schedule.Input.UserId);
        return AnalysisRequestReader.Read(request, out _) is { } fault
            ? throw fields.Error(fault.Path.Split('/').ElementAtOrDefault(1) ?? "name", fault.Message)
            : schedule;
    }

    static ScheduleInput ReadInput(YamlFields fields)
    {
        var input = fields.GetMapping("input", InputFields) ?? throw fields.Error("input", "input is required.");
        var (project, user, each, bucket) = (
            input.GetString("project_id"),
            input.GetString("user_id"),
            ReadEach(input),
            input.GetString("bucket")
        );
        var groupKey = each == ScheduleFanOut.Group ? input.GetString("each") : null;
        var named = ReadEvent(input, groupKey);
        if (named is null && each == ScheduleFanOut.None && project is null && user is null)
            throw input.Error("each", "one of the fields name, each, project_id and user_id is required.");
        if (each is ScheduleFanOut.Project or ScheduleFanOut.User && user is not null)
            throw input.Error("user_id", "user_id can't be combined with each.");
        if (bucket is not (null or "hour" or "day" or "week"))
            throw input.Error("bucket", "bucket must be hour, day or week.");
        foreach (
            var (field, isAllowed) in ((string, bool)[])
                [("least_days", each != ScheduleFanOut.None), ("least_users", each == ScheduleFanOut.Project)]
        )
            if (!isAllowed && input.GetString(field) is not null)
                throw input.Error(
                    field,
                    $"{field} requires the field each{(field == "least_users" ? ": project" : "")}."
                );
        var (metric, window) = (named?.Metric ?? input.GetRequiredString("metric"), ReadWindow(input));
        if (
            metric == StoredInputs.UserFeatures
            && (project is null && each != ScheduleFanOut.Project || user is not null || each == ScheduleFanOut.User)
        )
            throw input.Error(
                "metric",
                "user_features compares the users of a project, so it requires each: project or a project_id, and no user_id."
            );
        if (bucket is not null && !StoredInputs.HasBuckets(metric))
            throw input.Error("bucket", $"the metric {metric} takes no bucket.");
        if (
            window
                / (
                    bucket switch
                    {
                        "hour" => TimeSpan.FromHours(1),
                        "week" => TimeSpan.FromDays(7),
                        _ => TimeSpan.FromDays(1),
                    }
                )
            is < 1
                or > StoredInputs.BucketsMax
        )
            throw input.Error("window", $"window must cover 1 to {StoredInputs.BucketsMax} buckets.");
        return new ScheduleInput(
            metric,
            bucket,
            window,
            each,
            project,
            user,
            input.GetInt32("least_days", 1, 10_000),
            input.GetInt32("least_users", 1, 10_000)
        )
        {
            Event = named,
            GroupKey = groupKey,
        };
    }

    /// <summary>Reads the fields of a named event with the rules of a request.</summary>
    static EventsInput? ReadEvent(YamlFields input, string? groupKey)
    {
        if (!input.Has("name"))
            return groupKey is not null || EventFields.Any(input.Has)
                ? throw input.Error(
                    "name",
                    "value, filter, group_by, distinct, share, and each with a key require input.name."
                )
                : null;
        if (input.Has("least_users"))
            throw input.Error("least_users", "least_users can't be combined with name.");
        var json = new JsonObject
        {
            ["filter"] = input.GetFilter("filter"),
            ["group_by"] = input.GetValue("group_by"),
            ["share"] = input.GetValue("share"),
        };
        foreach (var field in (string[])["name", "metric", "value", "distinct", "project_id", "user_id"])
            json[field] = input.GetString(field);
        try
        {
            var sample = $$$"""{"algorithm":"sum","input":{"events":{{{json.ToJsonString()}}} }}""";
            if (AnalysisRequestReader.Read(Encoding.UTF8.GetBytes(sample), out var request) is { } fault)
                throw new AnalysisException(fault);
            var named = (EventsInput)request!.Input!;
            var query = NamedEventRequest.CreateQuery(Topics.DefaultTenant, named);
            return groupKey is not null && query.Filters.Count == NamedEventQuery.FiltersMax
                ? throw input.Error("filter", $"filter and each take up to {NamedEventQuery.FiltersMax} keys together.")
                : named;
        }
        catch (AnalysisException e)
        {
            throw input.Error(e.Fault.Path.Split('/').ElementAtOrDefault(3) ?? "name", e.Message);
        }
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
            var key when key != "event_type" && NamedEventQuery.IsFilterKey(key) => ScheduleFanOut.Group,
            _ => throw input.Error(
                "each",
                "each must be project or user. With name, it can also be data.FIELD, tool, version, task_id or session_id."
            ),
        };

    static TimeSpan ReadWindow(YamlFields input)
    {
        if (
            input.GetRequiredString("window") is not [.. var digits, 'd' or 'h'] text
            || !int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            || count is < 1 or > 10_000
        )
            throw input.Error("window", "window must be a number of days or hours, such as 90d or 24h.");
        return text[^1] == 'd' ? TimeSpan.FromDays(count) : TimeSpan.FromHours(count);
    }
}
