using System.Text;
using Pipeline.Hosting.Access;
using Pipeline.Ingest.Tests.Access;

namespace Pipeline.Operations.Tests.Keys;

/// <summary>Which keys and tokens are accepted, and what they can access.</summary>
public sealed class KeyTests
{
    const string Keys = "/api/v1/ops/keys",
        Users = "/api/v1/users";

    [Fact]
    public async Task A_key_is_shown_once_and_is_valid_until_it_is_revoked()
    {
        var ingest = await GuardedIngest.GetAsync();
        var admin = await ingest.KeyAsync("admin");
        var created = await ingest.SendAsync("POST", $"{Keys}?name=team%20wall&role=reader&tenant=acme", admin);
        Assert.Equal(201, created.Status);
        var (id, key) = (created.Json.GetProperty("id").GetString()!, created.Json.GetProperty("key").GetString()!);
        Assert.Equal(200, (await ingest.GetAsync(Users, key)).Status);
        var list = await ingest.GetAsync(Keys, admin);
        Assert.Contains("team wall", list.Text, StringComparison.Ordinal);
        Assert.DoesNotContain(key, list.Text, StringComparison.Ordinal);

        var rotated = await ingest.SendAsync("POST", $"{Keys}/{id}/rotation?overlap_hours=1", admin);
        var next = rotated.Json.GetProperty("key").GetString()!;
        Assert.Equal("acme", rotated.Json.GetProperty("tenant").GetString());
        Assert.Equal(
            (200, 200),
            ((await ingest.GetAsync(Users, key)).Status, (await ingest.GetAsync(Users, next)).Status)
        );

        Assert.Equal(200, (await ingest.SendAsync("DELETE", $"{Keys}/{id}", admin)).Status);
        (await ingest.GetAsync(Users, key)).AssertProblem(401, "wrong_key");
        Assert.Equal(200, (await ingest.GetAsync(Users, next)).Status);
        (await ingest.SendAsync("DELETE", $"{Keys}/{id}", admin)).AssertProblem(404, "no_such_key");

        var expired = NewKeyText.IdOf(await ingest.KeyAsync("reader", expiresAt: DateTime.UtcNow.AddDays(-1)));
        var states = (await ingest.GetAsync(Keys, admin))
            .Json.GetProperty("keys")
            .EnumerateArray()
            .ToDictionary(k => k.GetProperty("id").GetString()!, k => k.GetProperty("state").GetString());
        Assert.Equal(("revoked", "active", "expired"), (states[id], states[NewKeyText.IdOf(next)!], states[expired!]));
    }

    [Fact]
    public async Task Only_the_exact_text_of_an_unexpired_key_is_accepted()
    {
        var ingest = await GuardedIngest.GetAsync();
        var key = await ingest.KeyAsync("reader");
        var other = NewKeyText.Make().Text;
        foreach (
            var wrong in new[]
            {
                key[..^1] + (key[^1] == 'A' ? 'B' : 'A'),
                key[..17] + other[17..],
                key + "A",
                key.ToUpperInvariant(),
                other,
                await ingest.KeyAsync("reader", expiresAt: DateTime.UtcNow.AddSeconds(-1)),
            }
        )
            Assert.Equal((wrong, 401), (wrong, (await ingest.GetAsync(Users, wrong)).Status));
        Assert.Equal(200, (await ingest.GetAsync(Users, key)).Status);
    }

    [Fact]
    public async Task Only_a_producer_key_is_accepted_in_the_query_string()
    {
        var ingest = await GuardedIngest.GetAsync();
        const string Batch = "/api/v1/events/batch";
        var (producer, admin) = (await ingest.KeyAsync("producer"), await ingest.KeyAsync("admin"));
        // A browser beacon sends its key this way.
        Assert.Equal(400, (await ingest.SendAsync("POST", $"{Batch}?api_key={producer}", null, Body("{"))).Status);
        (await ingest.SendAsync("POST", $"{Batch}?api_key={admin}", null, Body("{"))).AssertProblem(
            401,
            "key_in_query"
        );
        (await ingest.GetAsync($"{Users}?api_key={producer}", null)).AssertProblem(403, "scope_missing");
    }

    [Fact]
    public async Task A_caller_cannot_create_or_revoke_a_more_powerful_key()
    {
        var ingest = await GuardedIngest.GetAsync();
        var acmeAdmin = await ingest.KeyAsync("admin", tenant: "acme");
        var onlyKeys = await ingest.KeyAsync("keys");
        (await ingest.SendAsync("POST", $"{Keys}?name=n&role=reader&tenant=*", acmeAdmin)).AssertProblem(
            403,
            "more_than_own"
        );
        (await ingest.SendAsync("POST", $"{Keys}?name=n&role=reader&tenant=b", acmeAdmin)).AssertProblem(
            403,
            "more_than_own"
        );
        (await ingest.SendAsync("POST", $"{Keys}?name=n&role=admin", onlyKeys)).AssertProblem(403, "more_than_own");
        var own = await ingest.SendAsync("POST", $"{Keys}?name=n&role=reader", acmeAdmin);
        Assert.Equal("acme", own.Json.GetProperty("tenant").GetString());
        var foreign = (await ingest.KeyAsync("reader", tenant: "b")).Substring(4, 12);
        (await ingest.SendAsync("DELETE", $"{Keys}/{foreign}", acmeAdmin)).AssertProblem(404, "no_such_key");
        Assert.DoesNotContain(foreign, (await ingest.GetAsync(Keys, acmeAdmin)).Text, StringComparison.Ordinal);
        (await ingest.SendAsync("POST", $"{Keys}?name=n&role=king", acmeAdmin)).AssertProblem(400, "invalid_parameter");
        (await ingest.SendAsync("POST", $"{Keys}?name=n&role=producer&user_id=anna", acmeAdmin)).AssertProblem(
            400,
            "invalid_parameter"
        );
    }

    [Fact]
    public async Task A_key_for_one_user_or_project_can_query_only_that_one()
    {
        var ingest = await GuardedIngest.GetAsync();
        var anna = await ingest.KeyAsync("reader", user: "anna");
        var atlas = await ingest.KeyAsync("reader", project: "atlas");
        foreach (
            var (key, path, status) in new[]
            {
                (anna, "/api/v1/events/stats/anna", 200),
                (anna, "/api/v1/events/stats/ben", 403),
                (anna, "/api/v1/events/stats/ben?user_id=anna", 403),
                (anna, "/api/v1/events/analysis/comparison/anna", 403),
                (anna, "/api/v1/stats/projects/atlas", 403),
                (anna, Users, 403),
                (anna, "/api/v1/metrics/definitions", 200),
                (atlas, "/api/v1/stats/projects/atlas", 200),
                (atlas, "/api/v1/stats/projects/atlas/users", 200),
                (atlas, "/api/v1/stats/projects/borealis", 403),
                (atlas, "/api/v1/stats/people?project_id=atlas", 200),
                (atlas, "/api/v1/stats/people?project_id=borealis", 403),
                (atlas, "/api/v1/stats/people?project_id=atlas&project_id=borealis", 403),
                (atlas, "/api/v1/stats/people", 403),
                (atlas, "/api/v1/events/stats/ben", 403),
                (atlas, $"{Users}?project_id=atlas", 200),
            }
        )
            Assert.Equal((path, status), (path, (await ingest.GetAsync(path, key)).Status));
        // Authorization and the handler must see the same path.
        using var request = new HttpRequestMessage(
            HttpMethod.Get,
            new Uri(
                $"{ingest.Http.BaseAddress}api/v1/stats/projects/atlas/leaderboard/%2F/../borealis/..",
                new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }
            )
        )
        {
            Headers = { { "X-API-Key", atlas } },
        };
        using var response = await ingest.Http.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal(403, (int)response.StatusCode);
    }

    [Fact]
    public async Task A_token_is_accepted_only_if_the_issuer_signed_it_for_this_host()
    {
        var ingest = await GuardedIngest.GetAsync();
        using var foreign = System.Security.Cryptography.RSA.Create(2048);
        foreach (
            var (name, token, status) in new[]
            {
                ("right", Tokens.Make(), 200),
                ("several roles", Tokens.Make(new[] { "offline_access", "reader" }), 200),
                ("no role of ours", Tokens.Make("offline_access"), 403),
                ("a role that ends with one of ours", Tokens.Make(new[] { "Billing Admin" }), 403),
                ("another scope", Tokens.Make("producer"), 403),
                ("no tenant", Tokens.Make(tenant: null), 401),
                ("unsigned", Tokens.Make(algorithm: "none"), 401),
                ("signed with the public key as a secret", Tokens.Make(algorithm: "HS256"), 401),
                ("another audience", Tokens.Make(audience: "wiki"), 401),
                ("another issuer", Tokens.Make(issuer: "https://other.example"), 401),
                ("an unknown key", Tokens.Make(keyId: "two", signingKey: foreign), 401),
                ("another key of this name", Tokens.Make(signingKey: foreign), 401),
                ("expired", Tokens.Make(seconds: -120), 401),
                ("no token", "x.y.z", 401),
            }
        )
            Assert.Equal((name, status), (name, (await ingest.GetAsync(Users, token)).Status));
        (await ingest.GetAsync(Users, Tokens.Make(algorithm: "none"))).AssertProblem(401, "wrong_token");
    }

    [Fact]
    public async Task A_CORS_preflight_needs_no_key()
    {
        var ingest = await GuardedIngest.GetAsync();
        using var preflight = new HttpRequestMessage(HttpMethod.Options, Users)
        {
            Headers =
            {
                { "Origin", "http://127.0.0.1:1" },
                { "Access-Control-Request-Method", "GET" },
                { "Access-Control-Request-Headers", "x-api-key" },
            },
        };
        using var response = await ingest.Http.SendAsync(preflight, TestContext.Current.CancellationToken);
        Assert.Equal(204, (int)response.StatusCode);
    }

    static StringContent Body(string text) => new(text, Encoding.UTF8, "text/plain");
}
