using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Pipeline.Features;
using Pipeline.Features.People.Invitations;
using Pipeline.Hosting.Access;
using Pipeline.Ingest.Tests.Access;
using Pipeline.Operations.Audit;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Support.Http;

namespace Pipeline.Operations.Tests.Keys;

/// <summary>Each test has a tenant in which Anna works in atlas, Ben in b/1, and Carl in cosmos.</summary>
public sealed class InvitationTests : IAsyncLifetime
{
    readonly string _tenant = $"{Guid.NewGuid():N}";
    GuardedIngest _ingest = null!;
    string _lead = "";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _ingest = await GuardedIngest.GetAsync();
        _lead = await _ingest.KeyAsync("lead", _tenant);
        await SqlAsync(
            """
            INSERT INTO rev_1.members (tenant, user_id, project_id)
            VALUES ($1, 'anna', 'atlas'), ($1, 'ben', 'b/1'), ($1, 'carl', 'cosmos')
            """
        );
    }

    public async ValueTask DisposeAsync() => await SqlAsync("DELETE FROM control.keys WHERE tenant = $1");

    [Fact]
    public async Task Concurrent_clicks_on_an_invitation_give_one_key_that_works_until_it_is_revoked()
    {
        var (id, secret) = await InviteAsync("anna");
        Assert.Equal(["invited"], await ListAsync("state"));
        Assert.Equal(401, (await SendAsync("GET me", secret)).Status);

        var clicks = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => RedeemAsync(secret)));

        var key = Text(Assert.Single(clicks, click => click.Status != 410), "key");
        Assert.Equal(["active"], await ListAsync("state"));
        Assert.Equal(_tenant, Text(await SendAsync("GET me", key), "tenant"));
        Assert.Equal(200, (await SendAsync("GET events/stats/anna", key)).Status);
        (await SendAsync("GET events/stats/ben", key)).AssertProblem(403, "outside_of_key");
        Assert.Equal(204, (await SendAsync($"DELETE access/{id}", _lead)).Status);
        (await SendAsync("GET me", key)).AssertProblem(401, "wrong_key");
        Assert.Empty(await ListAsync("id"));
    }

    [Fact]
    public async Task A_key_from_an_invitation_that_another_host_redeemed_works_immediately()
    {
        var (_, secret) = await InviteAsync("anna");
        await Service<KeyWatch>().ReadAsync(Cancellation);
        var key = await Service<InvitationStore>().RedeemAsync(secret, "/", Cancellation);
        Assert.Equal(200, (await SendAsync("GET me", key)).Status);
    }

    [Fact]
    public async Task An_expired_revoked_or_incomplete_invitation_gives_no_key()
    {
        var (expired, revoked, open) = (await InviteAsync("anna"), await InviteAsync("ben"), await InviteAsync("carl"));
        await SqlAsync(
            "UPDATE control.keys SET invited_until = invited_until - interval '168 hours' WHERE tenant = $1 AND user_id = 'anna'"
        );
        await SendAsync($"DELETE access/{revoked.Id}", _lead);

        foreach (var secret in new[] { expired.Secret, revoked.Secret, open.Secret[..^1], "" })
            (await RedeemAsync(secret)).AssertProblem(410, "invitation_invalid");
        Assert.Equal([open.Id], await ListAsync("id"));
        var admin = await _ingest.KeyAsync("admin", _tenant);
        Assert.Equal(
            ["active", "invited", "revoked", "expired", "active"],
            Texts(await SendAsync("GET ops/keys", admin), "keys", "state")
        );
        (await SendAsync($"POST ops/keys/{open.Id}/rotation", admin)).AssertProblem(404, "no_such_key");
    }

    [Fact]
    public async Task An_erasure_revokes_invitations_and_keys_and_the_audit_log_omits_the_user_id()
    {
        var (open, used) = (await InviteAsync("anna"), await InviteAsync("anna"));
        var key = Text(await RedeemAsync(used.Secret), "key");
        var (database, audit) = (Service<NpgsqlDataSource>(), Service<AuditLog>());
        var requests = new ErasureRequests(database);
        await requests.CreateAsync(_tenant, "anna", null, null, Cancellation);
        var pending = await requests.PendingAsync(ErasureRequests.Postgres, Cancellation);
        await new PostgresErasure(database, AllFeatures.Catalog).EraseAsync(
            pending.Single(r => r.Tenant == _tenant),
            Cancellation
        );
        await Service<KeyWatch>().ReadAsync(Cancellation);

        (await RedeemAsync(open.Secret)).AssertProblem(410, "invitation_invalid");
        (await SendAsync("GET me", key)).AssertProblem(401, "wrong_key");
        var entries = await audit.ListAsync(
            10,
            null,
            await audit.HashUserAsync(_tenant, "anna", Cancellation),
            Cancellation
        );
        Assert.Equal([200, 201, 201], entries.Select(entry => entry.Status));
        Assert.DoesNotMatch("anna|pli_|plk_", string.Join('\n', entries));
    }

    [Fact]
    public async Task A_lead_manages_only_the_keys_and_invitations_of_the_tenants_annotators_and_clients()
    {
        string[] others =
        [
            _lead,
            await _ingest.KeyAsync("admin", _tenant),
            await _ingest.KeyAsync("reader", _tenant, project: "atlas"),
            await _ingest.KeyAsync("reader", "another tenant", "anna"),
            await _ingest.KeyAsync("reader", tenant: null, "anna"),
        ];
        foreach (var key in others)
            (await SendAsync($"DELETE access/{NewKeyText.IdOf(key)}", _lead)).AssertProblem(404, "no_such_grant");
        await _ingest.KeyAsync("client", _tenant, project: "atlas");
        await _ingest.KeyAsync("reader", _tenant, "anna");
        await SqlAsync(
            "INSERT INTO control.people (tenant, user_id, person_id, merged_into) VALUES ($1, 'ben', 'anna', 'anna')"
        );
        await InviteAsync("ben");
        await InviteAsync("carl");

        Assert.Equal(["carl", "anna", "anna", null], await ListAsync("person_id"));
        Assert.Equal(["ben", "anna"], await ListAsync("user_id", "?user_id=anna"));
        Assert.Equal(["ben", "anna"], await ListAsync("user_id", "?user_id=ben"));
    }

    [Fact]
    public async Task A_client_sees_only_the_projects_of_the_invitation_even_after_a_rotation()
    {
        var invitation = await SendAsync(
            "POST access/clients",
            _lead,
            """{"name":"Acme","project_ids":["atlas","b/1"]}"""
        );
        var first = Text(await RedeemAsync(Text(invitation, "secret")), "key");
        var rotated = await SendAsync(
            $"POST ops/keys/{NewKeyText.IdOf(first)}/rotation",
            await _ingest.KeyAsync("admin")
        );

        foreach (var key in new[] { first, Text(rotated, "key") })
        {
            var (all, one) = (
                await SendAsync("GET stats/projects", key),
                await SendAsync("GET projects/b%2F1/forecast", key)
            );
            Assert.Equal(["atlas", "b/1"], Texts(all, "projects", "project_id"));
            Assert.Equal(2, all.Json.GetProperty("counts").EnumerateObject().Sum(count => count.Value.GetInt32()));
            Assert.Equal(200, one.Status);
            Assert.DoesNotMatch("anna|ben|user|cosmos", all.Text + one.Text);
            (await SendAsync("GET projects/cosmos/forecast", key)).AssertProblem(403, "outside_of_key");
            (await SendAsync("GET stats/projects?project_id=cosmos", key)).AssertProblem(403, "outside_of_key");
            (await SendAsync("GET stats/people?project_id=atlas", key)).AssertProblem(403, "scope_missing");
        }
    }

    [Fact]
    public async Task A_client_without_an_invitation_needs_a_project()
    {
        const string Create = "POST ops/keys?name=n&role=client";
        var admin = await _ingest.KeyAsync("admin", _tenant);
        (await SendAsync(Create, admin)).AssertProblem(400, "invalid_parameter");
        var key = Text(await SendAsync($"{Create}&project_id=atlas", admin), "key");
        Assert.Equal(["atlas"], Texts(await SendAsync("GET stats/projects", key), "projects", "project_id"));
        // A client key without a project is rejected, like a token without a project claim.
        (await SendAsync("GET stats/projects", await _ingest.KeyAsync("client", _tenant))).AssertProblem(
            403,
            "outside_of_key"
        );
    }

    [Fact]
    public async Task A_key_hides_pay_if_it_is_created_or_rotated_without_that_scope()
    {
        const string Create = "POST ops/keys?name=n&role=reader&user_id=anna";
        var (admin, helpDesk) = (
            await _ingest.KeyAsync("admin", _tenant),
            await _ingest.KeyAsync("reader,keys", _tenant)
        );
        var (id, secret) = await InviteAsync("anna");
        bool HidesPay(TestResponse created) => Service<KnownKeys>().Find(Text(created, "key"))!.Caller.HidesPay;

        Assert.False(HidesPay(await RedeemAsync(secret)));
        Assert.False(HidesPay(await SendAsync(Create, admin)));
        Assert.False(HidesPay(await SendAsync($"POST ops/keys/{id}/rotation", admin)));
        Assert.True(HidesPay(await SendAsync(Create, helpDesk)));
        Assert.True(HidesPay(await SendAsync($"POST ops/keys/{id}/rotation", helpDesk)));
    }

    [Theory]
    [InlineData("anna", false)]
    [InlineData("ana", true)]
    public async Task A_key_for_a_mistyped_user_comes_with_a_warning(string user, bool warns)
    {
        var created = await SendAsync(
            $"POST ops/keys?name=n&role=reader&user_id={user}",
            await _ingest.KeyAsync("admin", _tenant)
        );
        Assert.Equal((201, warns), (created.Status, created.Json.TryGetProperty("warning", out _)));
    }

    [Theory]
    [InlineData("annotators", null, 400, "invalid_parameter")]
    [InlineData("annotators?user_id=Anna", null, 404, "unknown_user")]
    [InlineData("annotators?user_id=anna&days=31", null, 400, "invalid_parameter")]
    [InlineData("clients", """{"name":" ","project_ids":["atlas"]}""", 400, "invalid_parameter")]
    [InlineData("clients", """{"name":"n","project_ids":[]}""", 400, "invalid_parameter")]
    [InlineData("clients", """{"name":"n","project_ids":[null]}""", 400, "invalid_parameter")]
    [InlineData("clients", """{"name":"n","project_ids":["a\u0000b"]}""", 400, "invalid_id")]
    [InlineData("clients", """{"name":"n","project_ids":["atlas","atlsa"]}""", 404, "unknown_project")]
    [InlineData("clients", """{"name":"n","project_ids":["atlas"],"role":"admin"}""", 400, "malformed_json")]
    [InlineData("redemption", """{"secret":null}""", 400, "malformed_json")]
    public async Task An_invalid_invitation_is_rejected(string path, string? body, int status, string code)
    {
        (await SendAsync($"POST access/{path}", _lead, body)).AssertProblem(status, code);
        Assert.Empty(await ListAsync("id"));
    }

    [Fact]
    public async Task A_tenant_has_a_limited_number_of_invitations()
    {
        await SqlAsync(
            """
            INSERT INTO control.keys (id, hash, name, role, tenant, made_by, expires_at, invited_until)
            SELECT $1 || n, '', '', 'client', $1, '', '2020-01-01', '2999-01-01' FROM generate_series(1, 5000) AS n
            """
        );
        (await SendAsync("POST access/annotators?user_id=anna", _lead)).AssertProblem(409, "too_many_grants");
    }

    async Task<(string Id, string Secret)> InviteAsync(string user)
    {
        var response = await SendAsync($"POST access/annotators?user_id={user}", _lead);
        Assert.True(response.Status == 201, response.Text);
        return (response.Json.GetProperty("grant").GetProperty("id").GetString()!, Text(response, "secret"));
    }

    Task<TestResponse> RedeemAsync(string secret) =>
        SendAsync("POST access/redemption", null, $$"""{"secret":"{{secret}}"}""");

    async Task<IEnumerable<string?>> ListAsync(string field, string query = "") =>
        Texts(await SendAsync($"GET access{query}", _lead), "grants", field);

    Task<TestResponse> SendAsync(string request, string? key, string? body = null) =>
        _ingest.SendAsync(
            request.Split(' ')[0],
            $"/api/v1/{request.Split(' ')[1]}",
            key,
            body is null ? null : new StringContent(body, Encoding.UTF8, "application/json")
        );

    async Task SqlAsync(string sql) => await _ingest.Database.RowsAsync(sql, _ => 0, _tenant);

    T Service<T>()
        where T : notnull => _ingest.Services.GetRequiredService<T>();

    static string Text(TestResponse response, string field) => response.Json.GetProperty(field).GetString()!;

    static IEnumerable<string?> Texts(TestResponse response, string list, string field) =>
        response.Json.GetProperty(list).EnumerateArray().Select(item => item.GetProperty(field).GetString());
}
