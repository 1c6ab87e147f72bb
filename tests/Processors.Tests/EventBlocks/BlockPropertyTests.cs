using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Features;
using Pipeline.Operations.Replays;
using Pipeline.Processors.Tests.Imports.Undo;
using Pipeline.Processors.Tests.Replays;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Support;
using Pipeline.Support.Http;
using static Pipeline.Processors.Tests.EventBlocks.ModelEvent;

namespace Pipeline.Processors.Tests.EventBlocks;

/// <summary>
/// Changes the stored events in every way that replaces blocks. After each change, one Ingest with a warm cache, the SQL
/// function and a calculation over the sent JSON must agree.
/// </summary>
public sealed class BlockPropertyTests : IAsyncLifetime
{
    static readonly string[] Numbers = ["data.duration", "data.ms", "data.seldom"],
        FilterKeys = [.. Numbers, "data.label", "data.reason", "data.a.userId", "data.success", "task_id", "team"],
        Keys = [.. FilterKeys, "user_id", "event_type"];

    readonly Random _random = CurrentTest.NewRandom();
    readonly List<ModelEvent> _events = [];
    readonly List<Guid> _uploads = [];
    readonly ModelRules _rules = new();
    AgedStore _store = null!;
    IngestUnderTest _ingest = null!;
    DateTime _now = Monday.AddDays(6);
    int _sent;

    public async ValueTask InitializeAsync()
    {
        _store = await AgedStore.CreateAsync();
        _ingest = await IngestUnderTest.StartAsync(
            new()
            {
                ["Pipeline__Postgres__ConnectionString"] = _store.Database.Uri,
                ["Pipeline__Ingest__Operations"] = "true",
            }
        );
        await Until.DoneAsync(
            "Ingest responds",
            async () => (await _ingest.GetAsync("/api/v1/stats/events")).Status,
            status => status == 200
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _ingest.DisposeAsync();
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task The_API_and_the_SQL_function_equal_an_independent_calculation()
    {
        Func<Task>[] changes =
        [
            () => SendAsync(1500),
            () => SendAsync(40),
            () => SendAsync(3),
            () => _store.Database.MergeBlocksAsync(),
            KillMergeAsync,
            EraseAsync,
            EraseAsync,
            UndoAsync,
            UpgradeAsync,
            ToggleReasonAsync,
            ToggleReasonAsync,
            ChangePeopleAsync,
            PromoteAsync,
        ];
        _random.Shuffle(changes);
        await SendAsync(1500);
        await SendAsync(200);
        foreach (
            var change in (Func<Task>[])
                [.. changes, () => SendAsync(900), ExpireAsync, () => _store.Database.MergeBlocksAsync()]
        )
        {
            await change();
            for (var i = 0; i < 5; i++)
                await CompareSeriesAsync();
            await CompareRowsAndFieldsAsync();
        }
    }

    T Pick<T>(params T[] values) => values[_random.Next(values.Length)];

    /// <summary>Events are up to six days late, and a crash interrupts each delivery.</summary>
    async Task SendAsync(int count)
    {
        _now = _now.AddHours(14);
        var events = Enumerable.Range(0, count).Select(_ => NextEvent()).ToList();
        var areCustom = events.ToLookup(e => e.Type == "custom", e => SourceEvent.Of($"{e.Number}", e.Json));
        _store.Send(areCustom[true], _now);
        var upload = await _store.UploadAsync([.. areCustom[false]], _now);
        _uploads.Add(upload);
        _events.AddRange(events.Select(e => e with { Upload = upload }));
        var crash = Pick(WriteFailpoint.BeforeCommit, WriteFailpoint.AfterCommit);
        await Assert.ThrowsAsync<IOException>(() =>
            _store.StoreAsync(failpoint: point => _ = point == crash ? throw new IOException("A crash") : 0)
        );
        await _store.StoreAsync();
    }

    ModelEvent NextEvent()
    {
        var type = Pick("annotation", "annotation", "annotation", "custom", "custom", "custom", "user_interaction");
        var data = new JsonObject
        {
            ["number"] = ++_sent,
            ["name"] = "n",
            ["action"] = "n",
            ["type"] = "create",
            ["annotationType"] = "box",
            ["duration"] = _random.Next(1, 9000),
            ["success"] = Pick(true, false),
            ["ms"] = Pick<JsonNode?>(
                _random.Next(-3, 9),
                _random.Next(16) / 4.0,
                9007199254740993,
                1e-5,
                "5",
                true,
                new JsonArray(1),
                null
            ),
            ["seldom"] = _random.Next(12) == 0 ? _random.NextDouble() : null,
            ["label"] = Pick("car", "雷达", "😀", "\uFF21", "", null),
            ["reason"] = Pick<JsonNode?>("blurred", "late", 7, null),
            ["a"] = new JsonObject { ["userId"] = Pick(People) },
        };
        var json = new JsonObject
        {
            ["event_type"] = type,
            // Many are exactly on the edge of an hour, or just before it.
            ["timestamp"] = new DateTimeOffset(_now)
                .AddMinutes(-30 * _random.Next(1, 288))
                .AddMilliseconds(-_random.Next(2)),
            ["user_id"] = Pick(People),
            ["project_id"] = Pick("p", "q"),
            ["task_id"] = $"t{_random.Next(130):000}",
            ["data"] = data,
        };
        return new(_sent, json, _now);
    }

    async Task EraseAsync()
    {
        var (user, until) = (Pick(People), _now.AddMinutes(1));
        var (from, to) = Pick<(DateTime?, DateTime?)>((null, null), (_now.AddDays(-4), _now.AddDays(-1)));
        await _store.EraseAsync(user, from, to, until);
        var covered = _events.FindAll(e => !(e.At < from || e.At >= to));
        _events.RemoveAll(covered.Where(e => $"{e.Json["user_id"]}" == user).ToHashSet().Contains);
        foreach (var e in covered.Where(e => $"{e.Find("data.a.userId")}" == user))
            e.Json["data"]!["a"]!.AsObject().Clear();
    }

    /// <summary>Custom events aren't imported, so no undo removes them.</summary>
    async Task UndoAsync()
    {
        var upload = Pick([.. _uploads]);
        var undo = await _store.UndoAsync(upload);
        Assert.True(undo.IsDone, $"{undo}");
        _events.RemoveAll(e => e.Upload == upload && e.Type != "custom");
    }

    /// <summary>Ends the merger's session after it has deleted its blocks, while it inserts the merged one.</summary>
    async Task KillMergeAsync()
    {
        await SendAsync(5);
        await SendAsync(5);
        await using var session = await _store.Database.OpenLiveAsync();
        await using var create = new Npgsql.NpgsqlCommand(
            """
            CREATE FUNCTION die() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(9); END';
            CREATE TRIGGER die AFTER DELETE ON event_blocks EXECUTE FUNCTION die()
            """,
            session
        );
        await create.ExecuteNonQueryAsync();
        await Assert.ThrowsAnyAsync<Npgsql.NpgsqlException>(() => _store.Database.MergeBlocksAsync());
        create.CommandText = "DROP FUNCTION die CASCADE";
        await create.ExecuteNonQueryAsync();
    }

    /// <summary>Events arrive, and a person is erased, while only some blocks are built.</summary>
    async Task UpgradeAsync()
    {
        await _store.Database.UnbuildBlocksAsync();
        await _store.Database.BuildBlocksAsync(eventsPerStep: 300, steps: 2);
        Assert.Contains("events_unbuilt", (await GetAsync("series?name=n")).GetRawText());
        await SendAsync(20);
        await EraseAsync();
        await _store.Database.BuildBlocksAsync(eventsPerStep: 900);
    }

    async Task PromoteAsync()
    {
        var replay = await _store.BeginAsync(new ReplayRequest("again"));
        await _store.StoreAsync(replay.Revision, lost: Pick(0, 1));
        await _store.PromoteAsync(replay);
    }

    async Task ExpireAsync()
    {
        var (end, live) = (
            Monday.AddDays(7),
            await _store.Database.ValueAsync<string>("SELECT revision FROM control.live")
        );
        await _store.DropWeeksAsync(end, live);
        var rule = AllFeatures.Catalog.Tables.Single(table => table.Name == "event_blocks").Retention!;
        await _store.Database.RowsAsync(rule.SqlFor($"{live}.event_blocks")!, _ => 0, _now);
        Assert.NotEqual(0, _events.RemoveAll(e => e.ReceivedAt < end));
    }

    async Task ToggleReasonAsync()
    {
        var method = (_rules.ShowsReason = !_rules.ShowsReason) ? HttpMethod.Put : HttpMethod.Delete;
        var response = await _ingest.SendAsync(
            new(method, "/api/v1/ops/event-texts?type=annotation&field=data.reason")
        );
        Assert.Equal(200, response.Status);
    }

    async Task ChangePeopleAsync()
    {
        _rules.HasTeams = true;
        await _store.Database.RowsAsync(
            """
            INSERT INTO control.people (tenant, user_id, person_id, team)
            VALUES ('default', 'u0', 'u0', 'red'), ('default', 'u1', 'u0', 'old'), ('default', 'u2', 'u2', 'blue')
            """,
            _ => 0
        );
        // An erasure forgets a person's team and merges, which this model doesn't follow.
        for (var i = 0; i < 10; i++)
            await CompareSeriesAsync();
        await _store.Database.RowsAsync("DELETE FROM control.people", _ => 0);
        _rules.HasTeams = false;
    }

    ModelFilter NextFilter()
    {
        if (_random.Next(3) == 0)
            return new(Pick(Numbers), Pick(">", ">=", "<", "<="), Pick("0", "2.5", "4000"));
        var key = Pick(FilterKeys);
        return new(key, Pick("=", "!="), _rules.Text(Pick([.. _events]), key) ?? "null");
    }

    /// <summary>Half of the filters with = get a second value.</summary>
    ModelFilter[] NextFilters() =>
        [
            .. Enumerable
                .Range(0, _random.Next(3))
                .Select(_ => NextFilter())
                .SelectMany(f =>
                    f.Operator == "=" && Pick(true, false)
                        ? new[] { f, f with { Value = _rules.Text(Pick([.. _events]), f.Key) ?? "null" } }
                        : [f]
                ),
        ];

    (string Type, string Name, List<ModelEvent> Events) NextSubject()
    {
        var (type, name) = Pick(
            ("annotation", ""),
            ("annotation", ""),
            ("", "n"),
            ("custom", "n"),
            ("user_interaction", "")
        );
        return (type, name, _events.FindAll(e => type == "" ? e.Type != "annotation" : e.Type == type));
    }

    static string Query(params (string Name, string Value)[] parameters) =>
        string.Join('&', parameters.Where(p => p.Value != "").Select(p => $"{p.Name}={Uri.EscapeDataString(p.Value)}"));

    async Task<JsonElement> GetAsync(string path)
    {
        var response = await _ingest.GetAsync($"/api/v1/stats/events{(path[0] == '?' ? "" : "/")}{path}");
        Assert.True(response.Status == 200, $"{path}: {response.Text}");
        return response.Json;
    }

    async Task CompareSeriesAsync()
    {
        var (type, name, events) = NextSubject();
        var from = _now.Date.AddDays(-_random.Next(2, 9));
        var (to, bucket, groups) = (from.AddDays(_random.Next(1, 9)), Pick("hour", "day"), Pick(2, 100, 1000));
        var (value, distinct, topBy, user) = (
            Pick(Numbers),
            Pick(Keys),
            Pick("count", "max", "share"),
            Pick("", "", "u1")
        );
        string[] keys = [.. _random.GetItems(Keys, _random.Next(4)).Distinct()];
        var (filters, share) = (NextFilters(), NextFilter());
        var query = Query([
            ("type", type),
            ("name", name),
            ("from", $"{from:O}"),
            ("to", $"{to:O}"),
            ("bucket", bucket),
            ("value", value),
            ("group_by", string.Join(',', keys)),
            ("distinct", distinct),
            ("share", $"{share}"),
            ("groups", $"{groups}"),
            ("top_by", topBy),
            ("user_id", user),
            .. filters.Select(filter => ("filter", $"{filter}")),
        ]);
        events.RemoveAll(e =>
            e.At < from
            || e.At >= to
            || !_rules.Passes(e, filters)
            || user != "" && _rules.Text(e, "user_id") != _rules.Person(user)
        );
        var expected = _rules.Series(
            events,
            TimeSpan.FromHours(bucket == "hour" ? 1 : 24),
            keys,
            value,
            distinct,
            share,
            groups,
            topBy
        );

        var api = (await GetAsync($"series?{query}")).GetProperty("rows").EnumerateArray();
        var sql = await _store.Database.RowsAsync(
            """
            SELECT to_json(s) FROM pipeline.panel_event_series($1, $2, $3, 'UTC', $4, $5, $6, $7::jsonb, $8, $9, ARRAY[$10],
                p_type => $11, p_groups => $12, p_top_by => $13) AS s
            """,
            row => JsonElement.Parse(row.GetString(0)),
            from,
            to.AddSeconds(-1),
            bucket,
            name,
            value,
            keys,
            user == "" ? "{}" : $$"""{"user_id":"{{user}}"}""",
            filters.Select(filter => $"{filter}").ToArray(),
            distinct,
            $"{share}",
            type,
            groups,
            topBy
        );

        AssertRows(api, "start", row => keys.Select(key => row.GetProperty("group").GetProperty(key)));
        AssertRows(sql, "starts", row => row.GetProperty("keys").EnumerateArray());

        void AssertRows(
            IEnumerable<JsonElement> rows,
            string start,
            Func<JsonElement, IEnumerable<JsonElement>> getKeys
        )
        {
            var actual = rows.ToList();
            Assert.True(
                expected.Count == actual.Count,
                $"{start}: {actual.Count} rows instead of {expected.Count} in {query}"
            );
            foreach (var (want, row) in expected.Zip(actual))
            {
                var group = row.GetProperty("is_other").GetBoolean()
                    ? "other"
                    : ModelRules.Join(getKeys(row).Select(key => key.GetString()));
                Assert.Equal(
                    (want.Start, want.Group, query),
                    (row.GetProperty(start).GetDateTimeOffset().UtcDateTime, group, query)
                );
                foreach (var (statistic, number) in want.Statistics)
                {
                    var found = row.GetProperty(statistic).Deserialize<double?>();
                    Assert.True(
                        found == number || Math.Abs((found - number) ?? double.NaN) <= 1e-9 * Math.Abs(number ?? 0),
                        $"{start}: {statistic} of {group} is {found} instead of {number} in {query}"
                    );
                }
            }
        }
    }

    async Task CompareRowsAndFieldsAsync()
    {
        var (type, name, events) = NextSubject();
        var (filters, sort, order) = (NextFilters(), Pick("", "data.seldom", "data.duration"), Pick("asc", "desc"));
        var subject = Query(("type", type), ("name", name), ("project_id", "p"));
        var query =
            $"{subject}&{Query([("sort", sort), ("order", sort == "" ? "" : order), .. filters.Select(f => ("filter", $"{f}"))])}";
        events.RemoveAll(e => $"{e.Json["project_id"]}" != "p");
        List<JsonElement> rows = [];
        for (var cursor = ""; cursor is not null; )
        {
            var page = await GetAsync($"rows?{query}&limit={_random.Next(50, 400)}{cursor}");
            rows.AddRange(page.GetProperty("rows").EnumerateArray());
            cursor = page.GetProperty("next_cursor").GetString() is { } next ? $"&cursor={next}" : null;
        }

        string[] shown = ["data.number", "data.label", "data.reason", "data.a.userId"];
        var byNumber = events.ToDictionary(e => e.Number);
        var listed = rows.ConvertAll(row => byNumber[row.GetProperty("data").GetProperty("number").GetInt32()]);
        Assert.Equal(
            events.Where(e => _rules.Passes(e, filters)).Select(e => e.Number).Order(),
            listed.Select(e => e.Number).Order()
        );
        Assert.Equal(
            listed.Select(e =>
                $"{(Guid)e.Json["event_id"]!} {ModelRules.Join(shown.Select(key => _rules.Text(e, key)))}"
            ),
            rows.Select(row =>
                $"{row.GetProperty("event_id")} {ModelRules.Join(shown.Select(key => row.GetProperty("data").TryGetProperty(key[5..], out var found) ? $"{found}" : null))}"
            )
        );
        double Rank(ModelEvent e) => sort == "" ? 0 : e.GetNumber(sort) * (order == "asc" ? 1 : -1) ?? double.MaxValue;
        Assert.Equal(listed.OrderBy(Rank).ThenByDescending(e => e.At), listed);

        var counts = (
            from e in events
            from key in (string[])["data.label", "data.ms", "data.reason", "data.seldom"]
            where _rules.Text(e, key) is not null
            let kind = e.Find(key)!.GetValueKind() switch
            {
                JsonValueKind.Number => "number",
                JsonValueKind.String => "text",
                _ => "boolean",
            }
            group e by $"{key} {kind}" into same
            select string.Create(CultureInfo.InvariantCulture, $"{same.Key} {same.Count()}")
        ).Order(StringComparer.Ordinal);
        var list = await GetAsync($"?{Query(("type", type), ("project_id", "p"))}");
        var api = list.GetProperty(type == "annotation" ? "types" : "events")[0]
            .GetProperty("fields")
            .EnumerateArray()
            .Select(field =>
                $"data.{field.GetProperty("name")} {field.GetProperty("kind")} {field.GetProperty("count")}"
            );
        var sql = await _store.Database.RowsAsync(
            """SELECT concat_ws(' ', field, kind, count) FROM pipeline.panel_event_fields('2026-01-01Z', '2027-01-01Z', '{"project_id":"p"}', p_type => $1) WHERE field IS NOT NULL""",
            row => row.GetString(0),
            type
        );
        Assert.Equal(api, sql);
        Assert.Equal(
            counts,
            sql.Where(line => line.Split(' ')[0] is "data.label" or "data.ms" or "data.reason" or "data.seldom")
                .Order(StringComparer.Ordinal)
        );
    }
}
