using Pipeline.Oracle;

namespace Pipeline.Processors.Tests.Metrics;

/// <summary>After an erasure, every metric equals that of a trace without the erased events.</summary>
public sealed class ErasureTests
{
    const int Partitions = 3;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(AgreementTests.Seed, 3)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task After_an_erasure_the_metrics_are_as_if_the_user_never_existed(int seed)
    {
        var random = new Random(seed);
        var trace = Oracle.Traces.Of(seed);
        await using var store = await MetricsStore.CreateAsync();
        await store.WriteAsync(trace, _ => random.Next(Partitions), () => random.Next(1, 60));
        await store.RollUpAsync(DateTime.UtcNow);
        var user = Pick(MetricsOracle.Of(trace).Users, random);
        await store.EraseAsync(user);
        await store.FollowAsync();
        var left = MetricsOracle.Of(trace.Where(e => UserOf(e) != user), erasures: trace.Where(e => UserOf(e) == user));
        await AgreementTests.AssertAgreesAsync(store.Reader, left, random);
        await AssertUserIdIsAbsentAsync(store, user);
        Assert.Empty(await store.WrongDaysAsync());
        await store.RollUpAsync(DateTime.UtcNow);
        Assert.Empty(await store.WrongDaysAsync());
        await AgreementTests.AssertAgreesAsync(store.Reader, left, random);
        await AssertUserIdIsAbsentAsync(store, user);

        // Resending everything restores nothing: stored and erased events are both duplicates.
        var events = await store.Database.ValueAsync<long>("SELECT count(*) FROM rev_1.events");
        await store.WriteAsync([.. trace.Reverse()], _ => random.Next(Partitions), () => random.Next(1, 60));
        Assert.Equal(events, await store.Database.ValueAsync<long>("SELECT count(*) FROM rev_1.events"));
        await AgreementTests.AssertAgreesAsync(store.Reader, left, random);
        await AssertUserIdIsAbsentAsync(store, user);
        Assert.Equal(
            0,
            await store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.conservation WHERE difference <> 0")
        );
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task An_erased_range_is_gone_and_the_rest_of_the_user_stays(int seed)
    {
        var random = new Random(seed);
        var trace = Oracle.Traces.Of(seed);
        var oracle = MetricsOracle.Of(trace);
        await using var store = await MetricsStore.CreateAsync();
        await store.WriteAsync(trace, _ => random.Next(Partitions), () => random.Next(1, 60));
        await store.RollUpAsync(DateTime.UtcNow);
        var user = oracle.Users.MaxBy(u => oracle.User(u).Events)!;
        var middle = oracle.ProjectsOf(user)[0].LastActivity;
        var bucketStart = middle.UtcDateTime.AddTicks(-(middle.UtcTicks % TimeSpan.FromMinutes(15).Ticks));
        var (from, to) = (
            bucketStart.AddMinutes(-15 * random.Next(0, 12)),
            bucketStart.AddMinutes(15 * random.Next(1, 8))
        );
        await store.EraseAsync(user, from, to);
        var window = new Window(from, to);
        var gone = oracle.User(user, new OracleQuery { Window = window }).Events;
        await store.FollowAsync();
        var isErased = trace.ToLookup(e => UserOf(e) == user && Occurred(e, window));
        var left = MetricsOracle.Of(isErased[false], erasures: isErased[true]);
        Assert.True(gone > 0);
        Assert.Equal(oracle.User(user).Events - gone, left.User(user).Events);
        await AgreementTests.AssertAgreesAsync(store.Reader, left, random);
        Assert.Empty(await store.WrongDaysAsync());
        await store.RollUpAsync(DateTime.UtcNow);
        Assert.Empty(await store.WrongDaysAsync());
        await AgreementTests.AssertAgreesAsync(store.Reader, left, random);
    }

    /// <summary>Retention drops whole weeks. Here any row may be missing, which is harder.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Erasing_a_user_with_expired_events_leaves_no_trace_and_keeps_the_counts_of_others(int seed)
    {
        var random = new Random(seed);
        var trace = Oracle.Traces.Of(seed);
        foreach (
            var (gone, metrics) in ((string, string)[])
                [("true", $"{Counts}, {Credits}"), ("abs(hashtext(event_id::text)) % 2 = 0", Counts)]
        )
        {
            await using var store = await MetricsStore.CreateAsync();
            await store.WriteAsync(trace, _ => random.Next(Partitions), () => random.Next(1, 60));
            var user = Pick(MetricsOracle.Of(trace).Users, random);
            Task<List<string>> OthersAsync() =>
                store.Database.RowsAsync(
                    $"""
                    SELECT concat_ws(' ', tenant, user_id, project_id, bucket, event_type, {metrics}) FROM pipeline.activity WHERE NOT (tenant = 'default' AND user_id = $1)
                    GROUP BY tenant, user_id, project_id, bucket, event_type HAVING sum(events) > 0 ORDER BY 1
                    """,
                    r => r.GetString(0),
                    user
                );
            await store.RollUpAsync(DateTime.UtcNow);
            await store.Database.RowsAsync($"DELETE FROM rev_1.events WHERE {gone}", _ => 0);
            var others = await OthersAsync();
            await store.EraseAsync(user);
            Assert.Equal(others, await OthersAsync());
            Assert.Empty(await store.WrongDaysAsync());
            await AssertUserIdIsAbsentAsync(store, user);
            Assert.Equal(
                0,
                await store.Database.ValueAsync<long>(
                    "SELECT count(*) FROM pipeline.conservation WHERE difference <> 0"
                )
            );
        }
    }

    [Theory]
    [InlineData("anna")]
    [InlineData("李")]
    [InlineData("😀 a;b%c,\"f\\g'")]
    public async Task The_search_finds_a_planted_id_in_every_type_of_column(string user)
    {
        await using var store = await MetricsStore.CreateAsync();
        await store.Database.RowsAsync(
            """
            CREATE TYPE control.planted_pair AS (n int, name text);
            CREATE TABLE control.planted (
                tenant text, in_text text, in_json json, in_jsonb jsonb, in_key jsonb, in_array text[],
                in_composite control.planted_pair, in_bytes bytea, in_binary bytea, in_bytes_array bytea[])
            """,
            _ => 0
        );
        await store.Database.RowsAsync(
            """
            INSERT INTO control.planted VALUES (
                'other', 'sent by ' || $1::text, $2::text::json, $2::text::jsonb, jsonb_build_object($1::text, 1),
                ARRAY['x', $1::text], ROW(1, $1::text)::control.planted_pair, convert_to($1::text, 'UTF8'),
                decode('ff00', 'hex') || convert_to($2::text, 'UTF8'), ARRAY[convert_to($2::text, 'UTF8')])
            """,
            _ => 0,
            user,
            System.Text.Json.JsonSerializer.Serialize(new { rows = new[] { new { user } } })
        );
        await AssertUserIdIsAbsentAsync(store, user);

        await store.Database.RowsAsync("UPDATE control.planted SET tenant = 'default'", _ => 0);
        string[] expected = ["text", "json", "jsonb", "key", "array", "composite", "bytes", "binary", "bytes_array"];
        Assert.Equal(
            expected.Select(name => $"control.planted.in_{name}"),
            await UserIdSearch.ColumnsAsync(store.Database, user)
        );
        await AssertUserIdIsAbsentAsync(store, "another user");
    }

    const string Counts =
        "sum(events), sum(succeeded), sum(durations), sum(duration_us), coalesce(sum(saves), 0), coalesce(sum(undos), 0), coalesce(sum(timed_completions), 0), bit_or(slots)";

    /// <summary>
    /// An object that the erased user added no longer counts as added, so another user's delete subtracts nothing.
    /// </summary>
    const string DeletedOfErased = """
        (SELECT count(*) FROM pipeline.objects o WHERE (o.completed).user_id = $1 AND o.tenant = 'default' AND (o.tenant, o.project_id, (o.deleted).user_id) = (activity.tenant, activity.project_id, activity.user_id)
            AND date_bin('15 min', (o.deleted).occurred_at, '2000-01-01 00:00Z') = activity.bucket AND activity.event_type = 1)
        """;

    /// <summary>
    /// The sums of objects and tasks. If other users' events are still stored, they may count instead of the erased
    /// ones.
    /// </summary>
    const string Credits =
        $"coalesce(sum(completed), 0), coalesce(sum(net), 0) + {DeletedOfErased}, coalesce(sum(sourced), 0), coalesce(sum(from_model), 0), coalesce(sum(from_model_changed), 0), coalesce(sum(objects_saved), 0), coalesce(sum(objects_reworked), 0), coalesce(sum(tasks_submitted), 0), coalesce(sum(tasks_first_pass), 0), coalesce(sum(items), 0)";

    internal static bool Occurred(TraceEvent e, Window window) =>
        MetricsOracle.Of([e], e.Tenant).Query(new OracleQuery { Window = window }).Events == 1;

    internal static string UserOf(TraceEvent e)
    {
        using var json = System.Text.Json.JsonDocument.Parse(e.Bytes);
        // A user with the same name in another tenant is a different user.
        return e.Tenant == "default" ? json.RootElement.GetProperty("user_id").GetString()! : "";
    }

    static async Task AssertUserIdIsAbsentAsync(MetricsStore store, string user) =>
        Assert.Empty(await UserIdSearch.ColumnsAsync(store.Database, user));

    static T Pick<T>(IReadOnlyList<T> from, Random random) => from[random.Next(from.Count)];
}
