using System.Text.Json;
using Pipeline.Ingest.Tests.Access;

namespace Pipeline.Operations.Tests.Audit;

/// <summary>What the audit log records about keys and erasures.</summary>
public sealed class AuditTests
{
    const string Audit = "/api/v1/ops/audit?limit=500";

    static async Task<JsonElement[]> EntriesAsync(GuardedIngest ingest, string admin, string filter = "") =>
        [.. (await ingest.GetAsync(Audit + filter, admin)).Json.GetProperty("entries").EnumerateArray()];

    static string Text(JsonElement entry, string field) => entry.GetProperty(field).GetString()!;

    [Fact]
    public async Task An_erasure_is_found_by_user_id_although_the_id_is_not_stored()
    {
        var ingest = await GuardedIngest.GetAsync();
        var admin = await ingest.KeyAsync("admin");
        const string User = "zoë/of the audit";
        var path = $"/api/v1/events/events/{Uri.EscapeDataString(User)}";
        Assert.Equal(202, (await ingest.SendAsync("DELETE", path, admin, tenant: "acme")).Status);
        var query = $"&user_id={Uri.EscapeDataString(User)}";
        var entry = Assert.Single(await EntriesAsync(ingest, admin, $"{query}&tenant=acme"));
        Assert.Empty(await EntriesAsync(ingest, admin, query));
        Assert.Equal(("DELETE", 202), (Text(entry, "method"), entry.GetProperty("status").GetInt32()));
        Assert.Equal(
            await ingest.Database.ValueAsync<string>(
                "SELECT '/api/v1/events/events/' || encode(user_hash, 'hex') FROM control.erasures WHERE user_id = $1",
                User
            ),
            Text(entry, "path")
        );
        Assert.Equal(
            0,
            await ingest.Database.ValueAsync<long>(
                "SELECT count(*) FROM control.audit a WHERE a::text ~ 'zo(ë|%C3%AB)'"
            )
        );
    }

    [Fact]
    public async Task A_new_key_is_recorded_with_its_id_but_without_its_user_or_secret()
    {
        var ingest = await GuardedIngest.GetAsync();
        var admin = await ingest.KeyAsync("admin");
        var created = await ingest.SendAsync(
            "POST",
            "/api/v1/ops/keys?name=for%20yves&role=reader&user_id=yves&tenant=acme",
            admin
        );
        var entry = Assert.Single(await EntriesAsync(ingest, admin, "&user_id=yves&tenant=acme"));
        Assert.Contains(Text(created.Json, "id"), Text(entry, "body"), StringComparison.Ordinal);
        Assert.DoesNotContain("yves", entry.GetRawText(), StringComparison.Ordinal);
        Assert.DoesNotContain(Text(created.Json, "key"), entry.GetRawText(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("keys?name=n&role=reader&days=soon", "days=soon", true)]
    [InlineData("switches?kind=drop&tenant=a&minutes=few", "minutes=few", true)]
    [InlineData("keys?name=n&role=reader&user=xena", "xena", false)]
    public async Task An_invalid_value_is_recorded_but_an_unknown_parameter_is_not(
        string request,
        string text,
        bool isRecorded
    )
    {
        var ingest = await GuardedIngest.GetAsync();
        var admin = await ingest.KeyAsync("admin");
        (await ingest.SendAsync("POST", $"/api/v1/ops/{request}", admin)).AssertProblem(400, "invalid_parameter");
        var statuses = (await EntriesAsync(ingest, admin))
            .Where(e => Text(e, "query").Contains(text, StringComparison.Ordinal))
            .Select(e => e.GetProperty("status").GetInt32());
        Assert.Equal(isRecorded ? [400] : [], statuses);
    }

    [Fact]
    public async Task Failed_logins_are_recorded_as_one_entry_with_a_count()
    {
        var ingest = await GuardedIngest.GetAsync();
        var admin = await ingest.KeyAsync("admin");
        const int Tries = 200;
        // Use a known id, because an unknown one makes the host reload the keys, once a second.
        var wrong = admin[..^1] + (admin[^1] == 'A' ? 'B' : 'A');
        for (var i = 0; i < Tries; i++)
            Assert.Equal(401, (await ingest.GetAsync("/api/v1/users", wrong)).Status);
        await ingest.RecordFailedLoginsAsync();
        var counts = (await EntriesAsync(ingest, admin))
            .Where(e => (Text(e, "method"), Text(e, "path")) == ("LOGIN", "wrong_key"))
            .Select(e =>
                int.Parse(Text(e, "query")["?count=".Length..], System.Globalization.CultureInfo.InvariantCulture)
            )
            .ToList();
        // The host also records failed logins by itself, once a minute.
        Assert.InRange(counts.Count, 1, Tries / 10);
        Assert.True(counts.Sum() >= Tries, $"{counts.Sum()}");
    }
}
