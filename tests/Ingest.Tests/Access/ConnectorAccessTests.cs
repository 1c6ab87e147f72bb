namespace Pipeline.Ingest.Tests.Access;

public sealed class ConnectorAccessTests
{
    [Fact]
    public async Task An_admin_neither_sees_nor_changes_the_connectors_of_another_tenant()
    {
        const string Path = "/api/v1/connectors/ours";
        var ingest = await GuardedIngest.GetAsync();
        var (owner, other) = (await ingest.KeyAsync("admin", "pulling"), await ingest.KeyAsync("admin", "curious"));
        await ingest.Database.RowsAsync(
            """
            INSERT INTO control.connectors (tenant, name, kind, url, projects, poll_interval, key_id, token)
            VALUES ('pulling', 'ours', 'label-studio', 'http://127.0.0.1:1/', '{}', '1 hour', 'lost', '')
            """,
            _ => 0
        );

        Assert.Empty(
            (await ingest.GetAsync("/api/v1/connectors", other)).Json.GetProperty("connectors").EnumerateArray()
        );
        foreach (var (method, path) in ((string, string)[])[("GET", Path), ("POST", $"{Path}/sync"), ("DELETE", Path)])
        {
            (await ingest.SendAsync(method, path, other)).AssertProblem(404, "no_such_connector");
            Assert.Equal(
                "pulling",
                (await ingest.SendAsync(method, path, owner)).Json.GetProperty("tenant").GetString()
            );
        }
    }
}
