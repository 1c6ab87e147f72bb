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
        ],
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
        var schedules = list.Children.Select(n => ReadSchedule(new Mapping(file, n, ScheduleFields))).ToList();
        return schedules.CountBy(s => s.Name).FirstOrDefault(n => n.Value > 1) is { Key: { } duplicate }
            ? throw new ScheduleException(file, 1, $"two schedules are named {duplicate}. Names must be unique.")
            : schedules;
    }

    static Schedule ReadSchedule(Mapping fields)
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

    static ScheduleInput ReadInput(Mapping fields)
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
        if (bucket is not null && metric is StoredInputs.UserFeatures or StoredInputs.Durations)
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
    static EventsInput? ReadEvent(Mapping input, string? groupKey)
    {
        if (!input.Has("name"))
            return groupKey is not null || input.Has("value") || input.Has("filter") || input.Has("group_by")
                ? throw input.Error(
                    "name",
                    "value, filter, group_by, and each with a field or tool require input.name."
                )
                : null;
        if (input.Has("least_users"))
            throw input.Error("least_users", "least_users can't be combined with name.");
        var json = new JsonObject { ["filter"] = input.GetFilter("filter"), ["group_by"] = input.GetValue("group_by") };
        foreach (var field in (string[])["name", "metric", "value", "project_id", "user_id"])
            json[field] = input.GetString(field);
        try
        {
            var sample = $$$"""{"algorithm":"sum","input":{"events":{{{json.ToJsonString()}}} }}""";
            if (AnalysisRequestReader.Read(Encoding.UTF8.GetBytes(sample), out var request) is { } fault)
                throw new AnalysisException(fault);
            var named = (EventsInput)request!.Input!;
            var query = NamedEventSeries.CreateQuery(Topics.DefaultTenant, named);
            return groupKey is not null && query.Filters.Count == NamedEventQuery.FiltersMax
                ? throw input.Error("filter", $"filter and each take up to {NamedEventQuery.FiltersMax} keys together.")
                : named;
        }
        catch (AnalysisException e)
        {
            throw input.Error(e.Fault.Path.Split('/').ElementAtOrDefault(3) ?? "name", e.Message);
        }
    }

    static DueTimes ReadDueTimes(Mapping fields)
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

    static TimeZoneInfo ReadTimeZone(Mapping fields)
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

    static ScheduleFanOut ReadEach(Mapping input) =>
        input.GetString("each") switch
        {
            null => ScheduleFanOut.None,
            "project" => ScheduleFanOut.Project,
            "user" => ScheduleFanOut.User,
            var key when key == "tool" || NamedEventQuery.IsField(key) => ScheduleFanOut.Group,
            _ => throw input.Error(
                "each",
                "each must be project or user. With name, it can also be tool or data.FIELD."
            ),
        };

    static TimeSpan ReadWindow(Mapping input)
    {
        if (
            input.GetRequiredString("window") is not [.. var digits, 'd' or 'h'] text
            || !int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            || count is < 1 or > 10_000
        )
            throw input.Error("window", "window must be a number of days or hours, such as 90d or 24h.");
        return text[^1] == 'd' ? TimeSpan.FromDays(count) : TimeSpan.FromHours(count);
    }

    /// <summary>A YAML mapping that allows only known fields.</summary>
    sealed class Mapping
    {
        readonly string _file;
        readonly YamlMappingNode _node;

        public Mapping(string file, YamlNode node, string[] knownFields)
        {
            _file = file;
            _node =
                node as YamlMappingNode
                ?? throw new ScheduleException(
                    file,
                    node.Start.Line,
                    $"expected a mapping with the fields {string.Join(", ", knownFields)}."
                );
            foreach (var key in _node.Children.Keys)
                if (!knownFields.Contains(key.ToString()))
                    throw new ScheduleException(
                        file,
                        key.Start.Line,
                        $"{key} is not a known field. Valid fields: {string.Join(", ", knownFields)}."
                    );
        }

        YamlNode? Find(string name) => _node.Children.FirstOrDefault(c => c.Key.ToString() == name).Value;

        public bool Has(string name) => Find(name) is not null;

        public long GetLine(string name) => (Find(name) ?? _node).Start.Line;

        public ScheduleException Error(string name, string problem) => new(_file, GetLine(name), problem);

        public string? GetString(string name) =>
            Find(name) switch
            {
                null => null,
                YamlScalarNode { Value: { Length: > 0 } text } => text,
                _ => throw Error(name, $"{name} must be a non-empty string."),
            };

        public string GetRequiredString(string name) => GetString(name) ?? throw Error(name, $"{name} is required.");

        public int GetInt32(string name, int fallback, int max) =>
            GetString(name) is not { } text ? fallback
            : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value)
            && value > 0
            && value <= max
                ? value
            : throw Error(name, $"{name} must be a whole number from 1 to {max}.");

        public IReadOnlyList<string>? GetStrings(string name) =>
            Find(name) switch
            {
                null => null,
                YamlSequenceNode list =>
                [
                    .. list.Children.Select(c =>
                        c is YamlScalarNode { Value: { Length: > 0 } text }
                            ? text
                            : throw Error(name, $"{name} must be a list of names.")
                    ),
                ],
                _ => throw Error(name, $"{name} must be a list of names."),
            };

        public Mapping? GetMapping(string name, string[] knownFields) =>
            Find(name) is { } node ? new Mapping(_file, node, knownFields) : null;

        public JsonNode? GetValue(string name) => Find(name) is { } node ? ToJson(node, 1) : null;

        public JsonNode? GetJson(string name) =>
            Find(name) is not { } node ? null
            : node is YamlMappingNode ? ToJson(node, 1)
            : throw Error(name, $"{name} must be a mapping.");

        /// <summary>Also reads True and TRUE as booleans. In parameters, they stay texts for compatibility.</summary>
        public JsonNode? GetFilter(string name)
        {
            if (GetJson(name) is not { } filter)
                return null;
            foreach (var (key, value) in (YamlMappingNode)Find(name)!)
                if (
                    value is YamlScalarNode { Style: ScalarStyle.Plain } plain
                    && bool.TryParse(plain.Value, out var flag)
                )
                    filter[key.ToString()] = flag;
            return filter;
        }

        /// <summary>Follows YAML's core schema: a quoted scalar is a string.</summary>
        /// <param name="level">Limits the depth, because an alias can refer to the node that contains it.</param>
        JsonNode? ToJson(YamlNode node, int level) =>
            node switch
            {
                YamlMappingNode or YamlSequenceNode when level >= AnalysisLimits.DepthMax =>
                    throw new ScheduleException(
                        _file,
                        node.Start.Line,
                        $"the value is nested deeper than {AnalysisLimits.DepthMax - 1} levels, or contains itself."
                    ),
                YamlMappingNode map => ToJson(map, level),
                YamlSequenceNode list => new JsonArray([.. list.Children.Select(c => ToJson(c, level + 1))]),
                YamlScalarNode { Style: ScalarStyle.Plain, Value: var text } => text switch
                {
                    null or "" or "null" or "~" => null,
                    "true" => JsonValue.Create(true),
                    "false" => JsonValue.Create(false),
                    _ when long.TryParse(
                            text,
                            NumberStyles.AllowLeadingSign,
                            CultureInfo.InvariantCulture,
                            out var integer
                        ) => JsonValue.Create(integer),
                    _ when double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
                            && double.IsFinite(number) => JsonValue.Create(number),
                    _ => JsonValue.Create(text),
                },
                YamlScalarNode scalar => JsonValue.Create(scalar.Value),
                _ => throw new ScheduleException(_file, node.Start.Line, "this kind of YAML node is not supported."),
            };

        JsonObject ToJson(YamlMappingNode map, int level)
        {
            var json = new JsonObject();
            foreach (var (name, value) in map.Children)
                if (!json.TryAdd(name.ToString(), ToJson(value, level + 1)))
                    throw new ScheduleException(_file, name.Start.Line, $"{name} is given twice.");
            return json;
        }
    }
}
