using Microsoft.AspNetCore.Http;
using Pipeline.Operations.Replays.Points;
using Pipeline.Sinks.Influx;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Replays;

public sealed class OwnPointDeleterTests : IAsyncLifetime, IRowPointWriter
{
    const string Series = "efficiency_events,event_type=annotation,project_id=p,user_id=u",
        Own = "count=1i,event_id=\"id\"";

    const long Second = 1_000_000_000,
        ThirtyYears = 30 * 365 * 86_400 * Second;

    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    InfluxStore _influx = null!;
    Store _store = null!;

    public async ValueTask InitializeAsync()
    {
        _influx = await InfluxStore.CreateAsync($"own-{Guid.NewGuid():N}");
        _store = await Store.MigratedAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _influx.DisposeAsync();
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task Foreign_points_stay_whatever_their_tags_fields_and_times()
    {
        await _influx.WriteAsync(
            $"""
            {Series} {Own},ok=1 -151
            {Series} before=1 -150
            {Series} {Own} -149
            {Series} count=1i,without_id=1 5
            {Series} event_id="theirs",without_count=1 6
            {Series},event_id=tag,count=1 we\ i"rd=1 7
            {Series} {Own} 8
            {Series}2 same_time=1 8
            efficiency_events,user_id=a\ \"b\,'c,tool=t {Own} 8
            {Series} ok=true {ThirtyYears}
            {Series} {Own},ok=1 {2 * ThirtyYears}
            """
        );

        Assert.Null(await DeleteAsync());

        var fields = await _influx.FieldCountsAsync();
        Assert.All((string[])["before", "without_id", "without_count", "we i\"rd", "same_time"], name =>
            Assert.Equal(1, fields[name])
        );
        Assert.Equal((1, 1), (fields["count"], fields["event_id"]));
        Assert.Contains("true", await _influx.QueryV1Async("SELECT ok::boolean FROM efficiency_events"));
    }

    [Fact]
    public async Task All_outdated_points_are_deleted_from_a_time_when_both_programs_wrote()
    {
        await _store.ExecuteAsync(
            """
            SET search_path = rev_1, pg_catalog; SELECT ensure_week('2024-01-03Z');
            INSERT INTO offsets (consumer, topic_id, partition, topic, first_offset, next_offset) VALUES ('events-postgres', 'id', 0, 'topic', 0, 300);
            INSERT INTO events ("offset", logged_at, occurred_at, received_at, event_id, log_id, event_type, tenant, user_id, project_id, value)
            SELECT n, '2024-01-03Z', to_timestamp(n), now(), '00000000-0000-0000-0000-000000000007', (SELECT log_id FROM offsets), 1, 'default', 'u', 'p', 'x'
            FROM generate_series(0, 299) AS n
            """
        );
        // Every 20th event also has an outdated point, with another time or another tool.
        var lines = Enumerable
            .Range(0, 300)
            .Select(n =>
                $"{Series} foreign=1 {n * Second}\n{Series} {Own},current=1 {(n * Second) + 7}\n"
                + (n % 40) switch
                {
                    0 => $"{Series} {Own},outdated=1 {(n * Second) + (Second / 2)}\n",
                    20 => $"{Series},tool=old {Own},outdated=1 {(n * Second) + 7}\n",
                    _ => "",
                }
            );
        await _influx.WriteAsync(string.Concat(lines));

        Assert.Null(await DeleteAsync());

        var fields = await _influx.FieldCountsAsync();
        Assert.Equal((300, 0), (fields["foreign"], fields.GetValueOrDefault("outdated")));
        // The rewrite overwrites current points, so only the seven that share their time with an outdated one are deleted.
        Assert.Equal(293, fields["current"]);
    }

    [Fact]
    public async Task More_points_than_one_query_returns_are_deleted()
    {
        await _influx.WriteAsync(string.Join('\n', Enumerable.Range(0, 10_050).Select(n => $"{Series} {Own} {n}")));

        Assert.Null(await DeleteAsync());

        Assert.Equal(0, await _influx.PointsAsync());
    }

    [Fact]
    public async Task A_bucket_with_too_many_fields_to_check_keeps_its_points_and_the_cause_is_reported()
    {
        await _influx.WriteAsync(
            $"{Series} {Own}{string.Concat(Enumerable.Range(0, 10_000).Select(n => $",f{n}=1"))} 1"
        );

        Assert.Contains("10000", await DeleteAsync());

        Assert.Equal(1, await _influx.PointsAsync());
    }

    [Fact]
    [Slow]
    public async Task A_point_in_another_retention_policy_of_InfluxDB_1_stays()
    {
        await using var server = await OwnInfluxV1.StartAsync();
        await using var influx = await server.NewStoreAsync();
        await influx.WriteAsync($"{Series} {Own} 1\n{Series} {Own},fps=60 2\n{Series} {Own} 4");
        await influx.QueryV1Async($"CREATE RETENTION POLICY long ON \"{influx.Bucket}\" DURATION INF REPLICATION 1");
        await influx.QueryV1Async("SELECT fps AS copied INTO long.efficiency_events FROM efficiency_events");

        Assert.Null(await DeleteAsync(Options(influx)));

        Assert.Equal(0, await influx.PointsAsync());
        Assert.Contains(",60]", await influx.QueryV1Async("SELECT copied FROM long.efficiency_events"));
    }

    [Theory]
    [InlineData(403, "forbidden", false)]
    [InlineData(200, """{"results":[{"error":"database not found: b"}]}""", false)]
    [InlineData(200, """{"results":[{"error":"timeout"}]}""", true)]
    [InlineData(200, "<html>", true)]
    [InlineData(503, "unavailable", true)]
    public async Task A_failed_check_for_foreign_points_deletes_nothing(int status, string body, bool isRetried)
    {
        await using var server = await FakeInflux.StartAsync("v2.7.12");
        server.Respond = async http =>
        {
            var statement = $"{(await http.Request.ReadFormAsync(Cancellation))["q"]}";
            var rows =
                statement.StartsWith("SHOW", StringComparison.Ordinal) ? """["count","integer"]"""
                : statement.Contains("= false", StringComparison.Ordinal) ? null
                : """[1,"u","p",null,1]""";
            http.Response.StatusCode = rows is null ? status : 200;
            await http.Response.WriteAsync(
                rows is null ? body : $$"""{"results":[{"series":[{"values":[{{rows}}]}]}]}""",
                Cancellation
            );
        };
        var options = new InfluxOptions { Url = server.Url };

        if (isRetried)
            await Assert.ThrowsAsync<InfluxUnavailableException>(() => DeleteAsync(options));
        Assert.Contains("couldn't check", await DeleteAsync(options, isLastAttempt: isRetried));

        Assert.All(server.Requests, request => Assert.StartsWith("POST /query", request, StringComparison.Ordinal));
    }

    static InfluxOptions Options(InfluxStore influx) =>
        new()
        {
            Url = influx.Url,
            Api = influx.IsV1 ? InfluxApi.V1 : InfluxApi.V2,
            Token = influx.Token,
            Org = TestServers.InfluxOrg,
            Bucket = influx.Bucket,
        };

    async Task<string?> DeleteAsync(InfluxOptions? options = null, bool isLastAttempt = false)
    {
        options ??= Options(_influx);
        using var erasure = new InfluxErasure(options);
        using var reader = new EventPointReader(options);
        await using var session = await _store.Sessions.OpenConnectionAsync(Cancellation);
        return await new OwnPointDeleter(erasure, reader, this, TimeProvider.System).DeleteAsync(
            InfluxErasure.Select("default", InfluxErasure.MinTime, InfluxErasure.MaxTime),
            new TimedRows(session, "rev_1"),
            isLastAttempt,
            Cancellation
        );
    }

    Task IRowPointWriter.RememberFieldsAsync(string tenant, CancellationToken cancellationToken) => Task.CompletedTask;

    Task IRowPointWriter.WriteAsync(IAsyncEnumerable<TimedRow> rows, CancellationToken cancellationToken) =>
        throw new NotSupportedException();
}
