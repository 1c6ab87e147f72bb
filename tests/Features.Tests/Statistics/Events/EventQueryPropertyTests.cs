using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Support;

namespace Pipeline.Features.Tests.Statistics.Events;

/// <summary>Compares random filters, measures and windows of whole minutes with a calculation over the sent JSON.</summary>
public sealed class EventQueryPropertyTests
{
    static readonly DateTime First = new(2025, 11, 3, 9, 0, 0, DateTimeKind.Utc);
    static readonly string[] Numbers = ["data.ms", "data.load.size"],
        FilterKeys = [.. Numbers, "data.failed", "data.browser.name", "version", "task_id", "session_id"],
        Keys = [.. FilterKeys, "user_id"];

    readonly Random _random = CurrentTest.NewRandom();
    readonly List<JsonObject> _events = [];
    Team _team = null!;

    [Fact]
    public async Task Series_and_rows_equal_an_independent_calculation()
    {
        _team = await Team.CreateAsync();
        foreach (var version in (string?[])["1.9", "1.10", null])
        {
            var events = Enumerable.Range(_events.Count, 500).Select(NextEvent).ToList();
            await _team.OkAsync("POST", "events/batch", new { metadata = new { version }, events });
            events.ForEach(e => e["version"] = version);
            _events.AddRange(events);
        }
        // Only people with work can be merged.
        await _team.ImportAsync($"{Team.Hours}ada,p,2025-11-03,1\nada2,p,2025-11-04,1\n");
        var merge = await _team.SendAsync("PUT", "team/merges/ada2", new { into = "ada" });
        Assert.True(merge.Status < 300, merge.Text);

        await CompareSeriesAsync(First.AddMinutes(1), First.AddMinutes(149), "minute", ["task_id"], []);
        for (var i = 0; i < 60; i++)
        {
            var from = First.AddMinutes(_random.Next(90));
            var to = from.AddMinutes(_random.Next(1, 100));
            Filter[] filters =
            [
                .. Enumerable.Range(0, _random.Next(4)).Select(_ => NextFilter()).DistinctBy(f => (f.Key, f.Operator)),
            ];
            await CompareSeriesAsync(
                from,
                to,
                Pick("minute", "hour", "day"),
                [.. _random.GetItems(Keys, _random.Next(3)).Distinct()],
                filters
            );
            if (i % 4 == 0)
                await CompareRowsAsync(from, to, filters);
        }
    }

    T Pick<T>(params T[] values) => values[_random.Next(values.Length)];

    JsonNode? NextValue() =>
        Pick<JsonNode?>(_random.Next(-3, 9), _random.Next(16) / 4.0, _random.Next(9), "5", true, null);

    JsonObject NextEvent(int number)
    {
        var data = new JsonObject
        {
            ["name"] = "n",
            ["number"] = number,
            ["ms"] = NextValue(),
            ["failed"] = Pick<bool?>(true, false, null),
            ["browser"] = Pick<JsonNode?>(new JsonObject { ["name"] = Pick("firefox", "a=b", "") }, "firefox", null),
            ["load"] = new JsonObject { ["size"] = NextValue() },
        };
        if (_random.Next(5) == 0)
            data["load.size"] = NextValue();
        return new()
        {
            ["event_id"] = Guid.NewGuid(),
            ["event_type"] = "custom",
            // Many are exactly on the edge of a minute, or just before it.
            ["timestamp"] = First.AddSeconds(30 * _random.Next(300)).AddMilliseconds(-_random.Next(2)),
            ["user_id"] = Pick("ada", "ada2", "bo", "cy"),
            ["project_id"] = "p",
            ["task_id"] = $"t{_random.Next(130):000}",
            ["session_id"] = Pick("s1", "s2", null),
            ["data"] = data,
        };
    }

    Filter NextFilter()
    {
        if (_random.Next(2) == 0)
            return new(Pick(Numbers), Pick(">", ">=", "<", "<="), Pick("-1", "0", "2.5", "25e-1", "5"));
        var key = Pick(FilterKeys);
        return new(key, Pick("=", "!=", "!="), Text(Pick([.. _events]), key) ?? "none");
    }

    static JsonNode? Find(JsonObject e, string key) =>
        key.Split('.') switch
        {
            [_] => e[key],
            _ when e["data"]!.AsObject().TryGetPropertyValue(key[5..], out var exact) => exact,
            var path => (e["data"]![path[1]] as JsonObject)?[path[2]],
        };

    static string? Text(JsonObject e, string key) =>
        key == "user_id" ? $"{e[key]}".TrimEnd('2') : Find(e, key)?.ToString();

    static double? Number(JsonObject e, string key) =>
        Find(e, key) is { } value && value.GetValueKind() == JsonValueKind.Number ? ParseNumber($"{value}") : null;

    static double ParseNumber(string text) => double.Parse(text, CultureInfo.InvariantCulture);

    static DateTime Time(JsonObject e) => (DateTime)e["timestamp"]!;

    List<JsonObject> Select(DateTime from, DateTime to, Filter[] filters) =>
        _events.FindAll(e => Time(e) >= from && Time(e) < to && filters.All(filter => filter.Matches(e)));

    static string Query(DateTime from, DateTime to, Filter[] filters) =>
        $"name=n&from={from:O}&to={to:O}{string.Concat(filters.Select(filter => $"&filter={filter}"))}";

    async Task CompareSeriesAsync(DateTime from, DateTime to, string bucket, string[] keys, Filter[] filters)
    {
        var (value, distinct, share) = (Pick(Numbers), Pick(Keys), NextFilter());
        var query =
            $"{Query(from, to, filters)}&bucket={bucket}&group_by={string.Join(',', keys)}&value={value}&distinct={distinct}&share={share}";
        var length = TimeSpan
            .FromMinutes(
                bucket == "minute" ? 1
                : bucket == "hour" ? 60
                : 1440
            )
            .Ticks;
        // Sorts like the list of values, with null last.
        static string Join(IEnumerable<string?> values) => string.Join(' ', values.Select(text => text ?? "~"));
        string GroupOf(JsonObject e) => Join(keys.Select(key => Text(e, key)));
        var events = Select(from, to, filters);
        var largest = events
            .CountBy(GroupOf)
            .OrderByDescending(g => g.Value)
            .ThenBy(g => g.Key, StringComparer.Ordinal)
            .Take(100)
            .ToDictionary();
        var expected = events.GroupBy(
            e =>
                $"{new DateTime(Math.Max(from.Ticks, Time(e).Ticks / length * length)):HH:mm} {(largest.ContainsKey(GroupOf(e)) ? GroupOf(e) : "other")}",
            (key, group) =>
                Describe(
                    key,
                    group.Count(),
                    group.Select(e => Text(e, distinct)).OfType<string>().Distinct().Count(),
                    group.Average(e => share.Matches(e) ? 1.0 : 0),
                    P99([.. group.Select(e => Number(e, value)).OfType<double>().Order()])
                )
        );

        var response = await EventCalls.SeriesAsync(_team, query);

        var actual = response["rows"]!
            .AsArray()
            .Select(row =>
                Describe(
                    $"{(DateTime)row!["start"]!:HH:mm} {((bool)row["is_other"]! ? "other" : Join(keys.Select(key => (string?)row["group"]![key])))}",
                    (int)row["count"]!,
                    (int)row["distinct_count"]!,
                    (double)row["share"]!,
                    (double?)row["p99"]
                )
            );
        Assert.Equal(expected.Order(StringComparer.Ordinal), actual.Order(StringComparer.Ordinal));

        string Describe(string key, int count, int distinctCount, double part, double? p99) =>
            $"{key}: {count} {distinctCount} {part} {(p99 is { } number ? (long)Math.Round(number * 1e6) : null)} in {query}";
    }

    static double? P99(double[] sorted)
    {
        var rank = 0.99 * (sorted.Length - 1);
        return sorted is [] ? null : double.Lerp(sorted[(int)rank], sorted[(int)Math.Ceiling(rank)], rank % 1);
    }

    async Task CompareRowsAsync(DateTime from, DateTime to, Filter[] filters)
    {
        var path = $"stats/events/rows?{Query(from, to, filters)}";
        List<JsonObject> rows = [];
        for (var cursor = ""; cursor is not null; )
        {
            var page = await _team.OkAsync("GET", $"{path}&limit={_random.Next(1, 200)}{cursor}");
            rows.AddRange(page["rows"]!.AsArray().OfType<JsonObject>());
            cursor = page["next_cursor"] is { } next ? $"&cursor={next}" : null;
        }
        var lines = (await _team.SendAsync("GET", $"{path}&format=ndjson")).Text.Split('\n')[..^1];

        Assert.Equal(
            Select(from, to, filters).Select(Describe).Order(StringComparer.Ordinal),
            rows.Select(Describe).Order(StringComparer.Ordinal)
        );
        Assert.Equal(rows.Select(Time).OrderDescending(), rows.Select(Time));
        Assert.Equal(rows.Select(Describe), lines.Select(line => Describe(JsonNode.Parse(line)!.AsObject())));

        static string Describe(JsonObject e) =>
            $"{e["data"]!["number"]} {Time(e):O} {string.Join(' ', Keys.Select(key => Text(e, key) ?? "~"))} {Number(e, "data.ms")}";
    }

    sealed record Filter(string Key, string Operator, string Value)
    {
        public bool Matches(JsonObject e) =>
            Operator switch
            {
                "=" => Text(e, Key) == Value,
                "!=" => Text(e, Key) != Value,
                ">" => Number(e, Key) > ParseNumber(Value),
                ">=" => Number(e, Key) >= ParseNumber(Value),
                "<" => Number(e, Key) < ParseNumber(Value),
                _ => Number(e, Key) <= ParseNumber(Value),
            };

        public override string ToString() => Key + Operator + Value;
    }
}
