using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Statistics.FailedQueries;

/// <summary>A failed query is logged, and its response names the cause. The tests change the schema to provoke them.</summary>
[Slow]
public sealed class FailedQueryTests(FailedQueryTests.Host shared) : IClassFixture<FailedQueryTests.Host>
{
    const string Names = "/api/v1/stats/events",
        Secret = "a-private-value";

    static readonly TimeSpan Within = TimeSpan.FromSeconds(30);

    IngestUnderTest Ingest => shared.Ingest;

    [Theory]
    [InlineData("42883", 500, "internal_error")]
    [InlineData("42501", 500, "internal_error")]
    [InlineData("22P02", 500, "internal_error")]
    [InlineData("57014", 504, "query_too_slow")]
    [InlineData("53400", 422, "query_too_large")]
    [InlineData("54000", 422, "query_too_large")]
    [InlineData("55P03", 503, "store_unavailable")]
    [InlineData("40P01", 503, "store_unavailable")]
    [InlineData("42P05", 503, "store_unavailable")]
    [InlineData("53300", 503, "store_unavailable")]
    public async Task An_error_gets_its_own_status_and_is_logged_with_its_route_but_without_data(
        string sqlState,
        int status,
        string code
    )
    {
        await ReplaceListAsync($"RAISE '{Secret}' USING ERRCODE = '{sqlState}'");

        var response = await Ingest.GetAsync($"{Names}?user_id={Secret}");

        response.AssertProblem(status, code);
        Assert.Equal(status == 503, response.Headers.RetryAfter is not null);
        Assert.Contains($"GET {Names}", await Ingest.Process.WaitForLogAsync($"SQLSTATE {sqlState}", Within));
        Assert.DoesNotContain(Secret, Ingest.Process.Output + response.Text);
    }

    [Fact]
    public async Task A_command_timeout_is_too_slow_unless_the_query_waited_for_a_lock()
    {
        await ReplaceListAsync("PERFORM pg_sleep(60)");
        (await Ingest.GetAsync(Names)).AssertProblem(504, "query_too_slow");

        await using (await Ingest.Database!.LockAsync("rev_1.event_blocks"))
            (await Ingest.GetAsync(Names)).AssertProblem(503, "store_unavailable");
    }

    [Fact]
    public async Task A_route_with_a_fallback_still_responds_and_logs_the_error()
    {
        await Ingest.Database!.RowsAsync("ALTER TABLE control.counting RENAME duration_max_ms TO renamed", _ => 0);
        try
        {
            Assert.Equal(200, (await Ingest.GetAsync("/api/v1/metrics/definitions")).Status);
            Assert.Contains("metrics/definitions", await Ingest.Process.WaitForLogAsync("SQLSTATE 42703", Within));
        }
        finally
        {
            await Ingest.Database.RowsAsync("ALTER TABLE control.counting RENAME renamed TO duration_max_ms", _ => 0);
        }
    }

    Task<List<int>> ReplaceListAsync(string statement) =>
        Ingest.Database!.RowsAsync(
            $$"""
            CREATE OR REPLACE FUNCTION pipeline.internal_event_revision() RETURNS text
            LANGUAGE plpgsql AS $$ BEGIN {{statement}}; END $$
            """,
            _ => 0
        );

    public sealed class Host : IAsyncLifetime
    {
        internal IngestUnderTest Ingest { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Ingest = await StatisticsHost.StartAsync(new() { ["Pipeline__Postgres__CommandTimeout"] = "00:00:04" });
            await Until.TrueAsync("the list responds", Within, async () =>
                (await Ingest.GetAsync(Names)).Status == 200
            );
        }

        public ValueTask DisposeAsync() => Ingest.DisposeAsync();
    }
}
