using System.ComponentModel.DataAnnotations;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Logging;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Http.Queries;

namespace Pipeline.Unit.Tests.Hosting.Http;

public sealed class QueryFilterTests(QueryFilterTests.Server server) : IClassFixture<QueryFilterTests.Server>
{
    sealed record Key(DateTime At, string Id) : IPageKey<Key>
    {
        public static int MaxParts => 3;

        public object[] ToParts() => ["row", At, Id];

        public static Key? FromParts(string[] parts) =>
            parts is ["row", var at, var id] && Pager.ParseTime(at) is { } time ? new(time, id) : null;
    }

    sealed class Filter
    {
        [FromQuery(Name = "user_id"), MaxLength(3)]
        public string? UserId { get; init; }

        [FromQuery(Name = "from")]
        public Instant? From { get; init; }
    }

    public sealed class Server : IAsyncLifetime
    {
        readonly WebApplication _app;

        public Server()
        {
            var builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            builder.WebHost.UseUrls("http://127.0.0.1:0");
            _app = builder.Build();
            _app.MapGroup("").CheckQuery().MapLazyGet("rows", Echo);
        }

        static string Echo(
            [AsParameters] Filter filter,
            [Range(1, 500)] int? limit,
            [Range(0, 2.0)] double? tolerance,
            [FromQuery(Name = "dry_run")] bool? dryRun,
            [AllowedValues("open", "all")] string? state,
            Cursor<Key>? cursor
        ) => $"{filter.UserId}|{filter.From?.Utc:s}|{limit}|{tolerance}|{dryRun}|{state}|{cursor?.After.Id}";

        public async Task<(int Status, string Body)> GetAsync(string query)
        {
            using var client = new HttpClient();
            using var response = await client.GetAsync($"{_app.Urls.Single()}/rows?{query}");
            return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
        }

        public async ValueTask InitializeAsync() => await _app.StartAsync();

        public ValueTask DisposeAsync() => _app.DisposeAsync();
    }

    [Fact]
    public async Task The_handler_receives_typed_values()
    {
        Assert.Equal((200, "||||||"), await server.GetAsync("_=1"));
        Assert.Equal(
            (200, "ada|2024-01-01T10:00:00|500|0.01|True|all|"),
            await server.GetAsync(
                "user_id=ada&from=2024-01-01T12:00:00+02:00&LIMIT=500&tolerance=1e-2&dry_run=true&state=all"
            )
        );
    }

    [Theory]
    [InlineData("limit", "0")]
    [InlineData("limit", "501")]
    [InlineData("limit", "1.0")]
    [InlineData("limit", "99999999999999999999999999999999999")]
    [InlineData("limit", "")]
    [InlineData("limt", "5")]
    [InlineData("tolerance", "NaN")]
    [InlineData("tolerance", "-0.1")]
    [InlineData("dry_run", "yes")]
    [InlineData("state", "closed")]
    [InlineData("user_id", "abcd")]
    [InlineData("user_id", "%00")]
    [InlineData("cursor", "bm90IGEga2V5")]
    [InlineData("cursor", "!")]
    [InlineData("from", "yesterday", "invalid_time")]
    public async Task An_invalid_value_is_a_400_that_names_the_parameter(
        string name,
        string value,
        string code = "invalid_parameter"
    )
    {
        var (status, body) = await server.GetAsync($"{name}={value}");
        var problem = JsonNode.Parse(body)!;
        Assert.Equal((400, code, name), (status, (string?)problem["code"], (string?)problem["parameter"]));
    }

    [Fact]
    public async Task The_next_cursor_names_the_last_row_of_a_page_that_is_not_the_last()
    {
        Key[] rows = [new(DateTime.UnixEpoch.AddSeconds(1), "a\nb"), new(DateTime.UnixEpoch, "c")];
        Assert.Null(Pager.Page(rows, 2, row => row).NextCursor);

        var (page, next) = Pager.Page(rows, 1, row => row);
        Assert.Equal([rows[0]], page);
        // "row", "1000000" and the id, on separate lines.
        Assert.Equal("cm93CjEwMDAwMDAKYQpi", next);
        Assert.Equal((200, "||||||a\nb"), await server.GetAsync($"cursor={next}"));
    }
}
