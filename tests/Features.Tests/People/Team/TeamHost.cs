using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Progress.Attention;
using Pipeline.Hosting.Access;
using Pipeline.Operations.Keys;
using Pipeline.Sinks.Postgres.AnnotationTasks.Following;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.People.Team;

/// <summary>
/// Runs an Ingest that requires API keys, on a database that is filled through the write path. Each team is a tenant.
/// </summary>
[CollectionDefinition(nameof(TeamHost))]
public sealed class TeamHost : IAsyncLifetime, ICollectionFixture<TeamHost>
{
    readonly AttentionStore _teams = new();
    readonly NewKeyText _admin = NewKeyText.Make();
    IngestUnderTest _ingest = null!;
    TestTopic _topic = null!;

    internal Store Store => _teams.Store;

    public async ValueTask InitializeAsync()
    {
        await _teams.AddTeamAsync([]);
        var key = new StoredKey(_admin.Id, _admin.Hash, "admin", "admin", null, null, null, null) { MadeBy = "a test" };
        await new KeyStore(Store.Pool).AddAsync(key, default);
        _topic = await TestTopic.CreateAsync($"team-{Environment.ProcessId}", 1);
        _ingest = await IngestUnderTest.StartAsync(
            new()
            {
                ["Pipeline__Postgres__ConnectionString"] = Store.Database.Uri,
                ["Pipeline__Auth__Mode"] = "Keys",
                ["Pipeline__Kafka__EventsTopic"] = _topic.Name,
            },
            kafka: TestServers.Kafka
        );
        await Until.DoneAsync(
            "Ingest is ready",
            async () => (await _ingest.GetAsync("/health/ready")).Status,
            status => status == 200
        );
    }

    /// <returns>A client with an admin's key.</returns>
    internal async Task<TeamClient> AddTeamAsync(params IEnumerable<PlainEvent> events)
    {
        var tenant = await _teams.AddTeamAsync(events);
        await using var session = await Store.Sessions.OpenConnectionAsync();
        var follower = new TaskFollower(session);
        while (await follower.RunPassAsync(TimeSpan.Zero, default) is { Days: > 0 }) { }
        return new TeamClient(_ingest, tenant, _admin.Text);
    }

    internal Task<TeamClient> AddPeopleAsync(params string[] ids) => AddTeamAsync(ids.Select(id => Box(id, "fields")));

    /// <summary>A minute of work, which ends this many seconds after 18:00 on 3 March.</summary>
    internal static PlainEvent Box(string user, string project, int second = 0)
    {
        var data = new JsonObject
        {
            ["type"] = "create",
            ["annotationType"] = "box",
            ["duration"] = 60_000,
            ["success"] = true,
        };
        return new("annotation", SteadyTeam.March(3, 18).AddSeconds(second), user, project, "editor", data);
    }

    public async ValueTask DisposeAsync()
    {
        await _ingest.DisposeAsync();
        await _topic.DisposeAsync();
        await _teams.DisposeAsync();
    }
}

sealed record TeamClient(IngestUnderTest Ingest, string Tenant, string Key)
{
    public Task<TestResponse> SendAsync(string method, string path, object? body = null) =>
        Ingest.SendAsync(
            new HttpRequestMessage(new HttpMethod(method), $"/api/v1/{path}")
            {
                Headers = { { "X-API-Key", Key }, { "X-Tenant", Tenant } },
                Content = body is null ? null : JsonContent.Create(body),
            }
        );

    public async Task<TestResponse> SucceedAsync(string method, string path, object? body = null)
    {
        var response = await SendAsync(method, path, body);
        Assert.True(response.Status < 300, $"{method} {path}: {response.Text}");
        return response;
    }

    public async Task<JsonElement> GetAsync(string path) => (await SucceedAsync("GET", path)).Json;

    public Task MergeAsync(string id, string into) => SucceedAsync("PUT", $"team/merges/{id}", new { into });

    /// <summary>Joins one field of each item in a list with spaces.</summary>
    public async Task<string> ListAsync(string path, string list, string field = "user_id") =>
        string.Join(
            ' ',
            (await GetAsync(path)).GetProperty(list).EnumerateArray().Select(item => item.GetProperty(field))
        );

    public async Task<TeamClient> AsReaderAsync(string bounds)
    {
        var created = await SucceedAsync("POST", $"ops/keys?name=reader&role=reader&tenant={Tenant}&{bounds}");
        return this with { Key = created.Json.GetProperty("key").GetString()! };
    }
}
