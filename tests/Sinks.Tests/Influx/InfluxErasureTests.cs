using System.Text;
using Pipeline.Contracts;
using Pipeline.Sinks.Influx;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Points;

namespace Pipeline.Sinks.Tests.Influx;

/// <summary>
/// Runs against the real server, through every API that it has. InfluxDB 2 supports queries and deletes through both.
/// </summary>
public sealed class InfluxErasureTests : IAsyncLifetime
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;
    static readonly DateTime Noon = new(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);

    /// <summary>
    /// The range that the processors use to erase a whole user. It fits InfluxDB's nanosecond timestamps.
    /// </summary>
    static readonly DateTime First = new(1700, 1, 1, 0, 0, 0, DateTimeKind.Utc),
        Last = new(2200, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    /// <summary>
    /// Ids that attempt injection into Flux, InfluxQL, a delete predicate or SQL to reach other users' points, and
    /// characters that escaping code often misses.
    /// </summary>
    static readonly string[] Ids =
    [
        "\"; drop",
        "' OR 1=1 --",
        "\" OR \"\"=\"",
        "x\" OR user_id!=\"",
        "x\" AND project_id=\"p",
        "u\\\" OR user_id!=\"",
        "x' OR \"user_id\" != '",
        "'; DROP MEASUREMENT efficiency_events; --",
        "u; DROP DATABASE \"efficiency_events\"",
        "\") |> drop() //",
        "x\" or true or r.project_id == \"",
        "${user}",
        "#{user}",
        "$user_id",
        "$tag_value",
        "$since",
        "user_id",
        "\"user_id\"",
        "_measurement",
        "/.*/",
        ".*",
        "%",
        "*",
        "{}",
        "[]",
        "\\",
        "\\\\",
        "a\\",
        "a\\\\",
        "\\\"",
        "\\\\\"",
        "\\'",
        "'",
        "''",
        "\"",
        "\"\"",
        "a\\nb",
        "a\\tb",
        "\\u0022",
        "\\x22",
        "&quot;",
        "%22",
        "+",
        "a+b",
        "a&q=DROP",
        "a,b=c d",
        "a=b",
        "#",
        "-- ",
        "/*",
        " u",
        "u ",
        "u",
        "true",
        "null",
        "NaN",
        "1",
        "now()",
        "2024-05-01T12:00:00Z",
        "é漢😀",
        "e\u0301",
        "\u00e9",
        "\u0085\u2028",
        "\ufeffu",
        "\u202eu",
        new('\'', 128),
        new('"', 128),
        new('\\', 127),
        new('ß', 128),
        "other",
    ];

    InfluxStore _store = null!;

    public static TheoryDataRow[] Apis =>
        TestServers.InfluxIsV1 ? [new(InfluxApi.V1)] : [new(InfluxApi.V2), new(InfluxApi.V1)];

    public async ValueTask InitializeAsync() => _store = await InfluxStore.CreateAsync($"erasure-{Guid.NewGuid():N}");

    public async ValueTask DisposeAsync() => await _store.DisposeAsync();

    InfluxOptions Settings(InfluxApi api) =>
        new()
        {
            Url = TestServers.InfluxUrl,
            Api = api,
            // InfluxDB 2 accepts its token as the password for any user name.
            Token =
                api == InfluxApi.V1 && !TestServers.InfluxIsV1
                    ? "anybody:" + TestServers.InfluxToken
                    : TestServers.InfluxToken,
            Org = TestServers.InfluxOrg,
            Bucket = _store.Bucket,
        };

    async Task WriteAsync(params string[] lines)
    {
        using var writer = new InfluxWriter(Settings(TestServers.InfluxIsV1 ? InfluxApi.V1 : InfluxApi.V2));
        await writer.WriteAsync(Encoding.UTF8.GetBytes(string.Join('\n', lines)), Cancellation);
    }

    static string Line(DateTime time, string user, string project = "p") =>
        LineWithRawIds(user, project, (u, p) =>
            LineOf(
                Event("""{"fps":60}""", u, p, timestamp: time.ToString("O"), type: "performance"),
                id: Guid.NewGuid()
            )
        );

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task Deleting_a_user_with_a_hostile_id_affects_no_other_user(InfluxApi api)
    {
        Assert.Equal(Ids.Length, Ids.Distinct(StringComparer.Ordinal).Count());
        // Each user has two points. One uses the id as its project, so that project ids are hostile too.
        await WriteAsync([.. Ids.SelectMany(id => new[] { Line(Noon, id), Line(Noon.AddMinutes(1), id, id) })]);
        using var erasure = new InfluxErasure(Settings(api));
        var remaining = Ids.ToDictionary(AsTag, _ => 2L, StringComparer.Ordinal);
        Assert.Equal(remaining, await CountsAsync());
        foreach (var id in Ids)
        {
            Assert.Equal((id, 2), (id, await erasure.CountAsync(Topics.DefaultTenant, id, First, Last, Cancellation)));
            await RetryDeleteAsync(() => erasure.DeleteAsync(Topics.DefaultTenant, id, First, Last, Cancellation));
            remaining.Remove(AsTag(id));
            Assert.Equal(remaining, await CountsAsync());
            Assert.Equal((id, 0), (id, await erasure.CountAsync(Topics.DefaultTenant, id, First, Last, Cancellation)));
        }
    }

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task The_end_of_a_range_is_exclusive_and_deleting_a_user_without_points_succeeds(InfluxApi api)
    {
        await WriteAsync(
            Line(Noon.AddMilliseconds(-1), "u"),
            Line(Noon, "u"),
            Line(Noon.AddMinutes(14), "u"),
            Line(Noon.AddMinutes(15), "u"),
            Line(Noon, "v")
        );
        using var erasure = new InfluxErasure(Settings(api));
        Assert.Equal(2, await erasure.CountAsync(Topics.DefaultTenant, "u", Noon, Noon.AddMinutes(15), Cancellation));
        await RetryDeleteAsync(() =>
            erasure.DeleteAsync(Topics.DefaultTenant, "u", Noon, Noon.AddMinutes(15), Cancellation)
        );
        await RetryDeleteAsync(() => erasure.DeleteAsync(Topics.DefaultTenant, "nobody", First, Last, Cancellation));
        Assert.Equal(
            (2, 0),
            (
                await erasure.CountAsync(Topics.DefaultTenant, "u", First, Last, Cancellation),
                await erasure.CountAsync(Topics.DefaultTenant, "nobody", First, Last, Cancellation)
            )
        );
        Assert.Equal(new Dictionary<string, long> { ["u"] = 2, ["v"] = 1 }, await CountsAsync());
    }

    /// <summary>An erasure deletes only if it has counted a point.</summary>
    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task A_users_points_are_counted_and_deleted_even_if_another_program_wrote_them(InfluxApi api)
    {
        await WriteAsync(
            "efficiency_events,user_id=u,type=create duration=5,success=true 1",
            "efficiency_events,user_id=u duration=6 2",
            "efficiency_events,user_id=v duration=7 3"
        );
        using var erasure = new InfluxErasure(Settings(api));
        Assert.Equal(2, await erasure.CountAsync(Topics.DefaultTenant, "u", First, Last, Cancellation));
        await RetryDeleteAsync(() => erasure.DeleteAsync(Topics.DefaultTenant, "u", First, Last, Cancellation));
        Assert.Equal(0, await erasure.CountAsync(Topics.DefaultTenant, "u", First, Last, Cancellation));
        Assert.Equal(1, await erasure.CountAsync(Topics.DefaultTenant, "v", First, Last, Cancellation));
    }

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task Deleting_groups_spares_tools_and_schedules_without_groups(InfluxApi api)
    {
        await WriteAsync(
            @"scheduled_analyses,schedule=a,has_group=true,group=data.tool\=x,user_id=field count=1i 1",
            @"scheduled_analyses,schedule=b,has_group=true,group=tool\=x,user_id=tool count=1i 1",
            "scheduled_analyses,schedule=c,user_id=none count=1i 1"
        );
        using var influx = new InfluxErasure(Settings(api));

        await RetryDeleteAsync(() => influx.DeleteGroupsAsync(Topics.DefaultTenant, Cancellation));

        foreach (var (user, points) in ((string, long)[])[("field", 0), ("tool", 1), ("none", 1)])
            Assert.Equal(points, await influx.CountAsync(Topics.DefaultTenant, user, First, Last, Cancellation));
    }

    /// <summary>The points just outside the deleted range are written immediately before the delete.</summary>
    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task Deleting_a_time_range_is_exact_to_the_nanosecond_and_keeps_analysis_points(InfluxApi api)
    {
        var (from, to) = (Ns(Noon), Ns(Noon.AddMinutes(1)));
        await WriteAsync(
            Point("before", from - 1),
            Point("first", from),
            Point("last", to - 1),
            Point("after", to),
            $"scheduled_analyses,user_id=first count=1i {from}"
        );
        using var influx = new InfluxErasure(Settings(api));
        await RetryDeleteAsync(() =>
            influx.DeleteAsync(InfluxErasure.Select(Topics.DefaultTenant, Noon, Noon.AddMinutes(1)), Cancellation)
        );
        Assert.Equal(new Dictionary<string, long> { ["before"] = 1, ["after"] = 1 }, await CountsAsync());
        Assert.Equal(1, await influx.CountAsync(Topics.DefaultTenant, "first", First, Last, Cancellation));

        static string Point(string user, long time) => $"efficiency_events,user_id={user} count=1i {time}";
        static long Ns(DateTime time) => (time - DateTime.UnixEpoch).Ticks * 100;
    }

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task Delete_and_count_throw_if_the_bucket_is_missing(InfluxApi api)
    {
        var settings = Settings(api);
        settings.Bucket = "missing-" + Guid.NewGuid().ToString("N");
        using var erasure = new InfluxErasure(settings);
        await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            erasure.DeleteAsync(Topics.DefaultTenant, "u", First, Last, Cancellation)
        );
        await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            erasure.CountAsync(Topics.DefaultTenant, "u", First, Last, Cancellation)
        );
    }

    /// <summary>
    /// InfluxDB 2 rejects a DELETE statement while any bucket is being dropped, which other tests do. The product
    /// retries, and so does this helper.
    /// </summary>
    static async Task RetryDeleteAsync(Func<Task> delete)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await delete();
                return;
            }
            catch (InfluxUnavailableException e) when (e.Message == "engine is closed" && attempt < 200)
            {
                await Task.Delay(50, Cancellation);
            }
        }
    }

    async Task<Dictionary<string, long>> CountsAsync() =>
        new(await _store.CountsAsync("user_id"), StringComparer.Ordinal);

    /// <summary>In line protocol, a tag can't end in a backslash, so a space is appended, as documented.</summary>
    static string AsTag(string id) => id.EndsWith('\\') ? id + " " : id;
}
