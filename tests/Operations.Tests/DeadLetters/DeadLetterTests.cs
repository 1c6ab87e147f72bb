using System.Text.Json;
using Pipeline.Support.Http;

namespace Pipeline.Operations.Tests.DeadLetters;

public sealed class DeadLetterTests
{
    const string Path = "/api/v1/ops/dead-letters";
    static readonly Dictionary<string, string> Operations = new()
    {
        ["Pipeline__Ingest__Operations"] = "true",
        ["Pipeline__Ingest__RetryAfter"] = "00:00:07",
    };

    [Fact]
    public async Task A_dead_letter_is_returned_with_all_its_details()
    {
        await using var host = await StartAsync();
        await AddAsync(
            host,
            7,
            columns: ", algorithm, algorithm_version, published_at, key, value, header_names, header_values",
            values: ", 'mean', '1.0', '2024-01-02T00:00:00.000001Z', 'k', '\\xc3a9', '{h,h}', ARRAY['\\xff'::bytea, NULL]"
        );
        var expected = """
            {"consumer":"c/1","topic":"t","topic_id":"a/b+c","partition":3,"offset":7,"tenant":"default","stage":"processing","kind":"invalid","reason":"missing_field","message":"m",
            "fingerprint":"missing_field:user_id","attempts":1,"algorithm":"mean","algorithm_version":"1.0","logged_at":"2024-01-01T00:00:00Z","failed_first":"2024-01-01T00:00:07Z",
            "failed_last":"2024-01-01T00:00:07Z","published_at":"2024-01-02T00:00:00.000001Z","closed_at":null,"key":"aw==","headers":[{"name":"h","value":"/w=="},{"name":"h","value":null}],
            "value":"w6k=","value_bytes":2,"truncated":false,"discarded":false,"value_text":"é"}
            """;
        var one = await host.GetAsync($"{Path}/c%2F1/a%2Fb+c/3/7");
        var list = await host.GetAsync(Path);
        Assert.Equal((200, 200), (one.Status, list.Status));
        Assert.True(JsonElement.DeepEquals(JsonDocument.Parse(expected).RootElement, one.Json), one.Text);
        Assert.True(
            JsonElement.DeepEquals(one.Json, Assert.Single(list.Json.GetProperty("dead_letters").EnumerateArray())),
            list.Text
        );
        (await host.GetAsync($"{Path}/c%2F1/a%2Fb+c/3/8")).AssertProblem(404, "no_such_dead_letter");
        (await host.GetAsync($"{Path}/c%0A1/a/3/8")).AssertProblem(404, "no_such_dead_letter");
        (await host.GetAsync($"{Path}/c/a/x/8")).AssertProblem(400, "invalid_parameter");
        (await host.GetAsync($"{Path}/c/a/0/9223372036854775808")).AssertProblem(400, "invalid_parameter");
        (await host.GetAsync($"{Path}/c/a/0")).AssertProblem(404, "not_found");
    }

    [Fact]
    public async Task Each_filter_returns_only_the_matching_dead_letters()
    {
        await using var host = await StartAsync();
        await AddAsync(host, 1, """key = 'ben', value = '{"user_id":"ben","data":{"objectId":"eve"}}'""");
        await AddAsync(
            host,
            2,
            "key = 'eve', value = '{', consumer = 'c2', topic = 't2', partition = 4, tenant = 'o''Neill', stage = 'sending', kind = 'fatal', reason = 'influx_refused', fingerprint = 'f''\"--'"
        );
        await AddAsync(host, 3, "closed_at = now()");
        string[] only2 =
        [
            "consumer=c2",
            "Consumer=c2&_=1700000000",
            "topic=t2",
            "partition=4",
            "offset=2",
            "consumer=c2&topic_id=a%2Fb%2Bc&partition=4&offset=2",
            "tenant=o%27Neill",
            "tenant=o%27Neill&user_id=eve",
            "stage=sending",
            "kind=fatal",
            "reason=influx_refused",
            "fingerprint=f%27%22--",
            "from=2024-01-01T00:00:02Z",
            "from=2024-01-01T05:30:02%2B05:30",
            "from=2024-01-01T05:30:02+05:30",
            "consumer=c2&kind=fatal&tenant=o%27Neill",
        ];
        foreach (var filter in only2)
            Assert.Equal((filter, "2"), (filter, await OffsetsAsync(host, filter)));
        Assert.Equal("1", await OffsetsAsync(host, "to=2024-01-01T00:00:02Z"));
        Assert.Equal(("1", ""), (await OffsetsAsync(host, "user_id=ben"), await OffsetsAsync(host, "user_id=eve")));
        Assert.Equal("", await OffsetsAsync(host, "consumer=c2&kind=invalid"));
        Assert.Equal("", await OffsetsAsync(host, "topic_id=other&offset=2"));
        Assert.Equal("", await OffsetsAsync(host, "tenant=%27+OR+true--"));
        Assert.Equal(
            ("2,1", "3", "3,2,1"),
            (
                await OffsetsAsync(host, "state=open"),
                await OffsetsAsync(host, "state=closed"),
                await OffsetsAsync(host, "state=all")
            )
        );
        Assert.Equal("2,1", await OffsetsAsync(host, ""));
    }

    [Fact]
    public async Task Each_page_continues_where_the_previous_one_ended()
    {
        await using var host = await StartAsync();
        for (var i = 0; i < 5; i++)
            await AddAsync(host, i);
        var (seen, cursor) = ("", "");
        do
        {
            var page = (await host.GetAsync($"{Path}?limit=2{cursor}")).Json;
            seen += Offsets(page) + ";";
            cursor = page.GetProperty("next_cursor").GetString() is { } next ? "&cursor=" + next : "";
        } while (cursor.Length > 0);
        Assert.Equal("4,3;2,1;0;", seen);
    }

    [Fact]
    public async Task A_discard_accepts_a_cache_buster_and_closes_only_the_selected_dead_letters()
    {
        await using var host = await StartAsync();
        await AddAsync(host, 1);
        await AddAsync(host, 2);
        await AddAsync(host, 3, "kind = 'fatal'");
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{Path}/discard?kind=invalid&_=1700000000")
        {
            Content = new StringContent("{}", System.Text.Encoding.UTF8, "application/json"),
        };
        var outcomes = (await host.SendAsync(request)).Json.GetProperty("outcomes").EnumerateArray();
        Assert.Equal(["discarded", "discarded"], outcomes.Select(o => o.GetProperty("outcome").GetString()));
        Assert.Equal("3", await OffsetsAsync(host, ""));
    }

    [Fact]
    public async Task Groups_are_counted_under_the_same_filters()
    {
        await using var host = await StartAsync();
        await AddAsync(host, 1);
        await AddAsync(host, 2, "tenant = 'b'");
        await AddAsync(host, 3, "kind = 'fatal'");
        var all = (await host.GetAsync($"{Path}/groups")).Json;
        Assert.Equal([2, 1], all.GetProperty("groups").EnumerateArray().Select(g => g.GetProperty("count").GetInt32()));
        Assert.Equal(
            """
            {"fingerprint":"missing_field:user_id","consumer":"c/1","reason":"missing_field","kind":"invalid","stage":"processing","count":2,"tenants":2,"first":"2024-01-01T00:00:01Z","last":"2024-01-01T00:00:02Z","example":{"consumer":"c/1","topic":"t","topic_id":"a/b\u002Bc","partition":3,"offset":2}}
            """,
            all.GetProperty("groups")[0].GetRawText()
        );
        Assert.Equal(
            "fatal",
            Assert
                .Single((await host.GetAsync($"{Path}/groups?kind=fatal")).Json.GetProperty("groups").EnumerateArray())
                .GetProperty("kind")
                .GetString()
        );
        Assert.True((await host.GetAsync($"{Path}/groups?limit=1")).Json.GetProperty("more").GetBoolean());
    }

    [Fact]
    public async Task Groups_can_be_split_by_tenant_and_the_total_includes_those_beyond_the_limit()
    {
        await using var host = await StartAsync();
        await AddAsync(host, 1);
        await AddAsync(host, 2, "tenant = 'b'");
        await AddAsync(host, 3, "tenant = 'b'");
        var groups = (await host.GetAsync($"{Path}/groups?by_tenant=true")).Json.GetProperty("groups");
        Assert.Equal(
            [("b", 2), ("default", 1)],
            groups
                .EnumerateArray()
                .Select(g => (g.GetProperty("tenant").GetString(), g.GetProperty("count").GetInt32()))
        );
        foreach (var (query, total) in new[] { ("by_tenant=true&limit=1", 3), ("tenant=b", 2), ("tenant=c", 0) })
            Assert.Equal(total, (await host.GetAsync($"{Path}/groups?{query}")).Json.GetProperty("total").GetInt32());
    }

    [Fact]
    public async Task A_record_in_an_envelope_is_returned_with_its_event()
    {
        await using var host = await StartAsync();
        const string Event = """{"user_id":"ada","n":12345678901234567890}""";
        await AddAsync(host, 1, $$"""value = '{"schema":null,"payload":{{Event}}}'""");
        await AddAsync(host, 2, $"value = '{Event}'");
        Assert.Equal(
            Event,
            (await host.GetAsync($"{Path}/c%2F1/a%2Fb+c/3/1")).Json.GetProperty("event_text").GetString()
        );
        Assert.False((await host.GetAsync($"{Path}/c%2F1/a%2Fb+c/3/2")).Json.TryGetProperty("event_text", out _));
    }

    [Theory]
    [InlineData("colour=red", "colour")]
    [InlineData("topics=t", "topics")]
    [InlineData("limit=0", "limit")]
    [InlineData("limit=501", "limit")]
    [InlineData("limit=-1", "limit")]
    [InlineData("limit=many", "limit")]
    [InlineData("limit=", "limit")]
    [InlineData("partition=-1", "partition")]
    [InlineData("partition=2147483648", "partition")]
    [InlineData("offset=-1", "offset")]
    [InlineData("offset=", "offset")]
    [InlineData("offset=9223372036854775808", "offset")]
    [InlineData("topic_id=", "topic_id")]
    [InlineData("by_tenant=maybe", "by_tenant")]
    [InlineData("stage=nowhere", "stage")]
    [InlineData("kind=Fatal", "kind")]
    [InlineData("state=0", "state")]
    [InlineData("state=Open", "state")]
    [InlineData("from=", "from")]
    [InlineData("to=", "to")]
    [InlineData("from=yesterday", "from", "invalid_time")]
    [InlineData("days=0", "days", "invalid_parameter")]
    [InlineData("days=1&to=2024-01-01T00:00:00Z", "days", "invalid_parameter")]
    [InlineData("to=2024-01-01", "to", "invalid_time")]
    [InlineData("from=0001-01-01T00:00:00%2B01:00", "from", "invalid_time")]
    [InlineData("tenant=a&tenant=b", "tenant")]
    [InlineData("tenant=a%00b", "tenant")]
    [InlineData("tenant=", "tenant")]
    [InlineData("cursor=nonsense!", "cursor")]
    [InlineData("cursor=MQoyCjMKNAo", "cursor")]
    [InlineData("cursor=OTk5OTk5OTk5OTk5OTk5OTk5OQpjCnQKMAow", "cursor")]
    public async Task An_invalid_parameter_is_rejected_by_name(
        string query,
        string parameter,
        string code = "invalid_parameter"
    )
    {
        var host = await SharedHost.GetAsync();
        foreach (
            var path in query.StartsWith("cursor", StringComparison.Ordinal)
                ? [Path]
                : (string[])[Path, Path + "/groups"]
        )
        {
            var response = await host.GetAsync($"{path}?{query}");
            response.AssertProblem(400, code);
            Assert.Equal(parameter, response.Json.GetProperty("parameter").GetString());
            Assert.StartsWith(parameter, response.Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Groups_have_no_cursor() =>
        (await (await SharedHost.GetAsync()).GetAsync($"{Path}/groups?cursor=MQ")).AssertProblem(
            400,
            "invalid_parameter"
        );

    [Theory]
    [InlineData("")]
    [InlineData("/groups")]
    [InlineData("/c/t/0/0")]
    public async Task Requests_return_503_with_Retry_After_while_PostgreSQL_is_unavailable(string call)
    {
        await using var host = await IngestUnderTest.StartAsync(Operations, kafka: "127.0.0.1:1");
        var response = await host.GetAsync(Path + call);
        response.AssertProblem(503, "store_unavailable");
        Assert.Equal("7", response.Header("Retry-After"));
    }

    [Fact]
    public async Task The_routes_do_not_exist_unless_operations_are_enabled()
    {
        await using var host = await IngestUnderTest.StartAsync(kafka: "127.0.0.1:1");
        (await host.GetAsync(Path)).AssertProblem(404, "not_found");
        Assert.DoesNotContain("dead-letters", (await host.GetAsync("/openapi/v1.json")).Text, StringComparison.Ordinal);
    }

    static async Task<IngestUnderTest> StartAsync()
    {
        var host = await IngestUnderTest.StartAsync(Operations, database: true);
        await Until.TrueAsync("the schema exists", TimeSpan.FromSeconds(30), host.Database!.HasSchemaAsync);
        return host;
    }

    /// <summary>
    /// Adds a dead letter that failed <paramref name="offset"/> seconds into 2024. Even offsets go into the revision,
    /// and odd ones into <c>control</c>.
    /// </summary>
    static async Task AddAsync(
        IngestUnderTest host,
        int offset,
        string changes = "",
        string columns = "",
        string values = ""
    )
    {
        var schema = offset % 2 == 0 ? "rev_1" : "control";
        var headers = columns.Contains("header_names", StringComparison.Ordinal)
            ? ("", "")
            : (", header_names, header_values", ", '{}', '{}'");
        await host.Database!.RowsAsync(
            $"""
            INSERT INTO {schema}.dead_letters (consumer, topic_id, partition, "offset", topic, tenant, stage, kind, reason, message, fingerprint, logged_at, failed_first, failed_last{columns}{headers.Item1})
            VALUES ('c/1', 'a/b+c', 3, {offset}, 't', 'default', 'processing', 'invalid', 'missing_field', 'm', 'missing_field:user_id', '2024-01-01T00:00:00Z',
                timestamptz '2024-01-01T00:00:00Z' + {offset} * interval '1 s', timestamptz '2024-01-01T00:00:00Z' + {offset} * interval '1 s'{values}{headers.Item2})
            """,
            _ => 0
        );
        if (changes.Length > 0)
            await host.Database.RowsAsync(
                $"UPDATE {schema}.dead_letters SET {changes} WHERE \"offset\" = {offset}",
                _ => 0
            );
    }

    static async Task<string> OffsetsAsync(IngestUnderTest host, string filter)
    {
        var response = await host.GetAsync($"{Path}?{filter}");
        Assert.Equal((filter, 200), (filter, response.Status));
        return Offsets(response.Json);
    }

    static string Offsets(JsonElement page) =>
        string.Join(
            ',',
            page.GetProperty("dead_letters").EnumerateArray().Select(l => l.GetProperty("offset").GetInt64())
        );
}
