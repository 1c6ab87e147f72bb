using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Benchmarks.Postgres;

namespace Pipeline.Benchmarks.EventQueries;

/// <summary>One question, as the API, Grafana's function and DuckDB take it.</summary>
/// <param name="Panel">The arguments of <c>panel_event_series</c> after the window.</param>
/// <param name="DuckDb">Returns the columns of the API's rows that it computes, in their order.</param>
sealed record EventQuestion(string Title, string Parameters, string Panel, string DuckDb)
{
    /// <summary>Whether release 0.5.0 can answer it.</summary>
    public bool IsInEarlierRelease => Parameters.StartsWith("name=", StringComparison.Ordinal);
}

/// <summary>Generated events of the last 28 whole days.</summary>
/// <param name="Create">Returns the user, the type and the data of the event with this number.</param>
/// <param name="Columns">The typed columns of DuckDB's table, from the JSON of an event.</param>
sealed record EventSet(
    string Name,
    Func<int, Random, (int User, string Type, JsonObject Data)> Create,
    string Columns,
    EventQuestion[] Questions
)
{
    const string Statistics =
            """
                count(*) AS count, sum(ms) AS sum, min(ms) AS min, max(ms) AS max, avg(ms) AS mean,
                quantile_cont(ms, [0.5, 0.95, 0.99]::double[]) AS percentiles
                """,
        Day = "date_trunc('day', occurred_at)",
        Frames = "FROM events WHERE name = 'frame_loaded'";

    static readonly string[] Sensors = ["front", "rear", "left", "right", "roof"],
        Browsers = ["chrome", "firefox", "safari"];

    /// <summary>200 people. Half of the events are one custom event, and half are annotations.</summary>
    public static readonly EventSet Wide = new(
        "wide",
        (number, random) => number % 2 == 0 ? Annotation(number, random) : Frame(random),
        """
        coalesce(data ->> 'ms', data ->> 'duration')::double AS ms, (data ->> 'points')::int AS points,
        data ->> 'sensor' AS sensor, (data ->> 'failed')::boolean AS failed, data ->> '$.browser.name' AS browser,
        data ->> 'label' AS label
        """,
        [
            new(
                "percentiles by day and sensor",
                "name=frame_loaded&value=data.ms&bucket=day&group_by=data.sensor",
                "'day', 'UTC', 'frame_loaded', 'data.ms', '{data.sensor}'",
                $"SELECT {Statistics} {Frames} GROUP BY {Day}, sensor ORDER BY {Day}, sensor"
            ),
            new(
                "by browser, with a comparison",
                "name=frame_loaded&value=data.ms&group_by=data.browser.name&filter=data.points>=50000",
                "'window', 'UTC', 'frame_loaded', 'data.ms', '{data.browser.name}', p_conditions => '{data.points>=50000}'",
                $"SELECT {Statistics} {Frames} AND points >= 50000 GROUP BY browser ORDER BY browser"
            ),
            new(
                "people and a share, by day",
                "name=frame_loaded&bucket=day&distinct=user_id&share=data.failed=true",
                "'day', 'UTC', 'frame_loaded', p_distinct => 'user_id', p_share => '{data.failed=true}'",
                $"SELECT count(*) AS count, count(DISTINCT user_id) AS distinct_count, avg(failed::int) AS share {Frames} GROUP BY {Day} ORDER BY {Day}"
            ),
            new(
                "percentiles by person",
                "name=frame_loaded&value=data.ms&group_by=user_id",
                "'window', 'UTC', 'frame_loaded', 'data.ms', '{user_id}'",
                $"SELECT {Statistics} {Frames} GROUP BY user_id ORDER BY user_id"
            ),
            new(
                "count by day",
                "name=frame_loaded&bucket=day",
                "'day', 'UTC', 'frame_loaded'",
                $"SELECT count(*) AS count {Frames} GROUP BY {Day} ORDER BY {Day}"
            ),
            new(
                "duration by label",
                "type=annotation&value=data.duration&group_by=data.label",
                "'window', 'UTC', '', 'data.duration', '{data.label}', p_type => 'annotation'",
                $"SELECT {Statistics} FROM events WHERE name = 'annotation' GROUP BY label ORDER BY label"
            ),
        ]
    );

    /// <summary>5,000 people. A third of the events each have 5,000 names, unique texts, and unique field names.</summary>
    public static readonly EventSet Scattered = new(
        "scattered",
        (number, random) =>
            (
                random.Next(5000),
                "custom",
                (number % 3) switch
                {
                    0 => new()
                    {
                        ["name"] = $"step_{random.Next(5000)}",
                        ["ms"] = Milliseconds(random),
                        ["ok"] = true,
                    },
                    1 => new()
                    {
                        ["name"] = "request",
                        ["ms"] = Milliseconds(random),
                        ["url"] = $"/files/{random.NextInt64():x}",
                    },
                    _ => new()
                    {
                        ["name"] = "settings",
                        ["ms"] = Milliseconds(random),
                        [$"a{number}"] = number,
                        [$"b{number}"] = "on",
                    },
                }
            ),
        "(data ->> 'ms')::double AS ms, data ->> 'url' AS url",
        [
            new(
                "one of 5,000 names, by day",
                "name=step_7&value=data.ms&bucket=day",
                "'day', 'UTC', 'step_7', 'data.ms'",
                $"SELECT {Statistics} FROM events WHERE name = 'step_7' GROUP BY {Day} ORDER BY {Day}"
            ),
            new(
                "percentiles of 5,000 people",
                "name=request&value=data.ms&group_by=user_id",
                "'window', 'UTC', 'request', 'data.ms', '{user_id}'",
                $"SELECT {Statistics} FROM events WHERE name = 'request' GROUP BY user_id ORDER BY user_id"
            ),
            new(
                "unique texts by day",
                "name=request&distinct=data.url&bucket=day",
                "'day', 'UTC', 'request', p_distinct => 'data.url'",
                $"SELECT count(DISTINCT url) AS distinct_count FROM events WHERE name = 'request' GROUP BY {Day} ORDER BY {Day}"
            ),
            new(
                "among unique fields, by day",
                "name=settings&value=data.ms&bucket=day",
                "'day', 'UTC', 'settings', 'data.ms'",
                $"SELECT {Statistics} FROM events WHERE name = 'settings' GROUP BY {Day} ORDER BY {Day}"
            ),
        ]
    );

    public static readonly EventSet OnlyWork = new("only work events", Annotation, "", []);

    static (int, string, JsonObject) Annotation(int number, Random random) =>
        (
            random.Next(200),
            "annotation",
            new()
            {
                ["type"] = "create",
                ["annotationType"] = random.Next(2) == 0 ? "box" : "polygon",
                ["duration"] = (int)(12 * Milliseconds(random)),
                ["success"] = true,
                ["objectId"] = $"object-{number}",
                ["label"] = $"class{random.Next(8)}",
            }
        );

    static (int, string, JsonObject) Frame(Random random) =>
        (
            random.Next(200),
            "custom",
            new()
            {
                ["name"] = "frame_loaded",
                ["ms"] = Milliseconds(random),
                ["points"] = random.Next(200_000),
                ["sensor"] = Sensors[random.Next(Sensors.Length)],
                ["failed"] = random.NextDouble() < 0.03,
                ["browser"] = new JsonObject { ["name"] = Browsers[random.Next(Browsers.Length)] },
            }
        );

    /// <summary>Log-normal, with a median of 400.</summary>
    static double Milliseconds(Random random) =>
        Math.Round(
            Math.Exp(
                6 + (0.7 * Math.Sqrt(-2 * Math.Log(1 - random.NextDouble())) * double.CosPi(2 * random.NextDouble()))
            ),
            1
        );

    /// <summary>Each event as <c>KEY|JSON</c>, which is also the format of <c>PIPELINE_EVENTS</c>.</summary>
    public IEnumerable<string> Generate(int count)
    {
        var (random, start) = (new Random(1), DateTime.UtcNow.Date.AddDays(-29));
        for (var number = 0; number < count; number++)
        {
            var (user, type, data) = Create(number, random);
            var json = new
            {
                event_id = Trace.IdOf(number, seed: 1),
                event_type = type,
                timestamp = start
                    .AddDays(28.0 * number / count)
                    .ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture),
                user_id = $"user-{user:000}",
                project_id = $"project-{user % 5}",
                task_id = $"t{user}-{number / 8000}",
                tool = "image-tool",
                data,
            };
            yield return $"{json.user_id}|{JsonSerializer.Serialize(json)}";
        }
    }

    public async Task<Backlog> PublishAsync(Servers servers, IEnumerable<string> lines)
    {
        var (topic, count) = (await servers.NewTopicAsync("queries"), 0);
        using var producer = RawProducer.Build(servers.Kafka);
        foreach (var parts in lines.Select(line => line.Split('|', 2)))
        {
            RawProducer.Produce(
                producer,
                topic,
                Encoding.UTF8.GetBytes(parts[0]),
                Encoding.UTF8.GetBytes(parts[1]),
                null,
                null
            );
            count++;
        }
        producer.Flush(TimeSpan.FromMinutes(2));
        return new(Name, topic, count);
    }
}
