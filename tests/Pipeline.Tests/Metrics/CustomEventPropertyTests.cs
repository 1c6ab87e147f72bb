using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Contracts.Client;
using Pipeline.Contracts.Events;
using Pipeline.Pipeline.Tests.Replays;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Metrics;

/// <summary>Compares random queries with a calculation over the events that were sent.</summary>
public sealed class CustomEventPropertyTests
{
    static readonly DateTimeOffset First = new(2025, 10, 22, 0, 0, 0, TimeSpan.Zero);
    static readonly string[] Keys =
    [
        "data.sensor",
        "data.cached",
        "data.frame",
        "user_id",
        "project_id",
        "tool",
        "event_type",
    ];

    readonly Random _random = CurrentTest.NewRandom();
    readonly List<PipelineEvent> _counted = [];
    Uri _url = null!;
    int _otherRows;

    [Fact]
    public async Task Series_are_exact_after_duplicates_late_events_a_merge_erasures_and_a_replay()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        var (producer, replays) = (new PipelineProducer(_url = ingest.Url), new ReplayCalls(ingest));
        List<PipelineEvent> sent = [];
        await SendMoreAsync();
        await CallAsync(HttpMethod.Put, "team/merges/ada2", new { into = "ada" });
        await CompareAsync();

        await EraseAsync("eve", e => e.UserId == "eve");
        await replays.StartAsync($"name=again&topic={pipeline.Topic.Name}");
        await EraseAsync("bo?from=2025-10-23T00:00:00Z&to=2025-10-25T00:00:00Z", e =>
            e.UserId == "bo" && e.Timestamp.Day is 23 or 24
        );
        await SendMoreAsync();
        await CompareAsync();

        await replays.CaughtUpAsync("again");
        await replays.PromoteAsync("again");
        await SendMoreAsync();
        await CompareAsync();
        Assert.NotEqual(0, _otherRows);
        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.dead_letters"));
        await pipeline.Conservation.AssertAlwaysZeroAsync();

        // Every round adds to days that were already queried, and repeats earlier events, including erased ones.
        async Task SendMoreAsync()
        {
            string[] users = sent.Count == 0 ? ["ada", "ada2", "bo", "eve"] : ["ada", "ada2", "cy"];
            var events = Enumerable.Range(0, 600).Select(_ => NextEvent(Pick(users))).ToList();
            sent.AddRange(events);
            _counted.AddRange(events);
            await producer.SendAsync([.. events[..300], .. _random.GetItems(sent.ToArray(), 200)]);
            await pipeline.Topic.PublishAsync(events[300..].Select(e => new TopicRecord(null, Serialize(e))));
            await pipeline.WaitUntilStoredAsync();
        }
    }

    static byte[] Serialize(PipelineEvent e) =>
        JsonSerializer.SerializeToUtf8Bytes(
            new
            {
                event_id = e.EventId,
                event_type = e.Type.Name(),
                timestamp = e.Timestamp,
                user_id = e.UserId,
                project_id = e.ProjectId,
                tool = e.Tool,
                data = e.Data,
            }
        );

    T Pick<T>(params T[] values) => values[_random.Next(values.Length)];

    PipelineEvent NextEvent(string user)
    {
        var isCustom = _random.Next(5) > 0;
        var data = new JsonObject
        {
            [isCustom ? "name" : "action"] = Pick("loaded", "loaded", "loaded", "saved"),
            ["sensor"] = Pick("front", "rear", "", "NULL", null),
            ["cached"] = Pick(true, false),
            ["frame"] = _random.Next(150),
        };
        if (_random.Next(10) > 0)
            data["points"] = Pick<JsonNode?>(
                _random.NextDouble() - 0.5,
                (double)_random.Next(),
                _random.Next(9) * 1.0,
                "12",
                true,
                null
            );
        return new()
        {
            Type = isCustom ? EventType.Custom : EventType.UserInteraction,
            // Many are exactly on the edge of a bucket, or just before it. The clocks in Berlin change on the 26th.
            Timestamp = First.AddMinutes(15 * _random.Next(8 * 96)).AddMilliseconds(-_random.Next(2)),
            UserId = user,
            ProjectId = Pick("p", "q"),
            Tool = Pick("pc", null),
            Data = data,
        };
    }

    static string? ValueOf(PipelineEvent e, string key) =>
        key switch
        {
            "user_id" => e.UserId.TrimEnd('2'),
            "project_id" => e.ProjectId,
            "tool" => e.Tool,
            "event_type" => e.Type.Name(),
            "data.sensor" when e.Type != EventType.Custom => null,
            _ => e.Data[key[5..]]?.ToString(),
        };

    static string NameOf(PipelineEvent e) => (string)(e.Data["name"] ?? e.Data["action"])!;

    // A filter needs a backslash before the text NULL, which could also mean that there is no value.
    static string Parameter(string key, string value) =>
        key is "user_id" or "project_id" ? $"&{key}={value}" : $"&filter={key}={(value == "NULL" ? "%5C" : "")}{value}";

    async Task CompareAsync()
    {
        Assert.Equal(
            _counted.CountBy(NameOf).ToDictionary(),
            (await CallAsync(HttpMethod.Get, "stats/events"))["events"]!
                .AsArray()
                .ToDictionary(e => (string)e!["name"]!, e => (int)e!["count"]!)
        );
        await CompareAsync(["data.frame", "data.sensor"], []);
        await CompareAsync(["data.sensor"], new() { ["data.sensor"] = "NULL" });
        for (var i = 0; i < 20; i++)
            await CompareAsync(
                [.. _random.GetItems(Keys, _random.Next(4)).Distinct()],
                _random
                    .GetItems(Keys, _random.Next(3))
                    .Distinct()
                    .ToDictionary(key => key, key => ValueOf(Pick([.. _counted]), key) ?? "none")
            );
    }

    async Task CompareAsync(string[] keys, Dictionary<string, string> filters)
    {
        var (zone, bucket) = (Pick("UTC", "Europe/Berlin", "Asia/Kathmandu"), Pick("hour", "day", "month"));
        var path =
            $"stats/events/series?name=loaded&value=data.points&from=2025-10-23&to=2025-10-28&tz={zone}&bucket={bucket}&group_by={string.Join(',', keys)}"
            + string.Concat(filters.Select(f => Parameter(f.Key, f.Value)));
        DateTimeOffset Local(DateTimeOffset time) => TimeZoneInfo.ConvertTimeBySystemTimeZoneId(time, zone);
        string BucketOf(DateTimeOffset time) =>
            Local(time)
                .ToString(
                    bucket switch
                    {
                        "hour" => "dd HH zzz",
                        "day" => "dd",
                        _ => "MM",
                    },
                    CultureInfo.InvariantCulture
                );
        // Sorts like the list of values, with null last.
        static string Join(IEnumerable<string?> values) => string.Join(' ', values.Select(value => value ?? "~"));
        string GroupOf(PipelineEvent e) => Join(keys.Select(key => ValueOf(e, key)));

        var events = _counted.FindAll(e =>
            NameOf(e) == "loaded"
            && Local(e.Timestamp).Day is >= 23 and <= 28
            && filters.All(f => ValueOf(e, f.Key) == f.Value)
        );
        var largest = events
            .CountBy(GroupOf)
            .OrderByDescending(g => g.Value)
            .ThenBy(g => g.Key, StringComparer.Ordinal)
            .Take(100)
            .ToDictionary();
        var expected = events.ToLookup(
            e => $"{path} {BucketOf(e.Timestamp)} {(largest.ContainsKey(GroupOf(e)) ? GroupOf(e) : "other")}",
            e => e.Data["points"]
        );
        var actual = (await CallAsync(HttpMethod.Get, path))["rows"]!
            .AsArray()
            .OfType<JsonNode>()
            .ToDictionary(row =>
                $"{path} {BucketOf((DateTimeOffset)row["start"]!)} {((bool)row["is_other"]! ? "other" : Join(keys.Select(key => (string?)row["group"]![key])))}"
            );

        Assert.Equal(
            expected.Select(group => group.Key).Order(StringComparer.Ordinal),
            actual.Keys.Order(StringComparer.Ordinal)
        );
        _otherRows += actual.Values.Count(row => (bool)row["is_other"]!);
        foreach (var group in expected)
        foreach (var (name, value) in Calculate([.. group]))
        {
            var found = (double?)actual[group.Key][name];
            Assert.True(
                value == found || Math.Abs((value - found) ?? double.NaN) <= 1e-12 * (1 + Math.Abs(value ?? 0)),
                $"{group.Key}: {name} is {found}, not {value}"
            );
        }
    }

    static Dictionary<string, double?> Calculate(JsonNode?[] values)
    {
        var numbers = values
            .Where(v => v?.GetValueKind() == JsonValueKind.Number)
            .Select(v => (double?)v)
            .Order()
            .ToArray();
        double? Percentile(double share)
        {
            var rank = share * (numbers.Length - 1);
            return numbers is []
                ? null
                : numbers[(int)rank] + (rank % 1 * (numbers[(int)Math.Ceiling(rank)] - numbers[(int)rank]));
        }
        return new()
        {
            ["count"] = values.Length,
            ["missing"] = values.Count(v => v is null),
            ["non_numeric"] = values.Count(v => v is not null) - numbers.Length,
            ["sum"] = numbers is [] ? null : numbers.Sum(),
            ["min"] = numbers.Min(),
            ["max"] = numbers.Max(),
            ["mean"] = numbers.Average(),
            ["p50"] = Percentile(0.5),
            ["p95"] = Percentile(0.95),
        };
    }

    async Task EraseAsync(string target, Predicate<PipelineEvent> isErased)
    {
        var id = (await CallAsync(HttpMethod.Delete, $"events/events/{target}"))["erasure_id"];
        await Until.DoneAsync(
            "the erasure is done",
            () => CallAsync(HttpMethod.Get, $"erasures/{id}"),
            receipt => (string?)receipt["status"] == "done"
        );
        Assert.NotEqual(0, _counted.RemoveAll(isErased));
    }

    async Task<JsonNode> CallAsync(HttpMethod method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(method, new Uri(_url, $"api/v1/{path}"));
        request.Content = body is null ? null : JsonContent.Create(body);
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {text}");
        return JsonNode.Parse(text.Length == 0 ? "{}" : text)!;
    }
}
