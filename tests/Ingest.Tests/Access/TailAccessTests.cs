namespace Pipeline.Ingest.Tests.Access;

public sealed class TailAccessTests
{
    const string Route = "/api/v1/ops/tail";

    [Fact]
    public async Task Bound_keys_and_invalid_parameters_are_rejected()
    {
        var ingest = await GuardedIngest.GetAsync();
        var key = await ingest.KeyAsync("operator", "tail");
        (await ingest.GetAsync($"{Route}?tenant=other", key)).AssertProblem(403, "tenant_bound");
        foreach (
            var bound in (string[])
                [
                    await ingest.KeyAsync("operator", "tail", user: "u"),
                    await ingest.KeyAsync("operator", "tail", project: "p"),
                ]
        )
            Assert.Equal(403, (await ingest.GetAsync($"{Route}?user_id=u&project_id=p", bound)).Status);
        foreach (
            var query in (string[])
                ["cursor=x", "cursor=MQphIDA6LTE", "event_type=x", "last=501", "user_id=%00", "name=%00", "tenant=%00"]
        )
            Assert.Equal((query, 400), (query, (await ingest.GetAsync($"{Route}?{query}", key)).Status));
    }

    [Fact]
    public async Task The_audit_log_has_each_start_and_each_new_caller_or_filter_but_not_each_poll()
    {
        var ingest = await GuardedIngest.GetAsync();
        var key = await ingest.KeyAsync("operator", "tail-audit");
        var cursor = (await ingest.GetAsync(Route, key)).Json.GetProperty("next_cursor");
        await ExpectAsync(1, $"cursor={cursor}");
        await ExpectAsync(2, "");
        await ExpectAsync(3, $"cursor={cursor}&user_id=zoe");
        await ExpectAsync(3, $"user_id=zoe&cursor={cursor}");
        key = await ingest.KeyAsync("admin", "tail-audit");
        await ExpectAsync(4, $"cursor={cursor}");

        async Task ExpectAsync(int count, string query)
        {
            Assert.Equal(200, (await ingest.GetAsync($"{Route}?{query}", key)).Status);
            var entries = await ingest.Database.RowsAsync(
                "SELECT query FROM control.audit WHERE query LIKE '?tenant=tail-audit%'",
                row => row.GetString(0)
            );
            Assert.Equal(count, entries.Count);
            Assert.DoesNotContain("zoe", string.Concat(entries), StringComparison.Ordinal);
        }
    }
}
