using System.Text;

namespace Pipeline.Ingest.Tests.Access;

/// <summary>The tracker asks which of a browser's other keys belong to the tenant of its own key.</summary>
public sealed class OtherKeyTests
{
    [Theory]
    [InlineData("rotating", false)]
    [InlineData("default", true)]
    public async Task A_batch_returns_only_the_keys_of_its_own_tenant_even_if_they_have_expired(
        string tenant,
        bool includesNone
    )
    {
        var ingest = await GuardedIngest.GetAsync();
        var key = await ingest.KeyAsync("producer", tenant);
        var expired = IdOf(await ingest.KeyAsync("producer", tenant, expiresAt: DateTime.UtcNow.AddDays(-400)));
        var foreign = IdOf(await ingest.KeyAsync("producer", "foreign"));
        const string Batch = """
            {"events":[{"event_type":"custom","timestamp":"2024-01-01T00:00:00Z","user_id":"u","project_id":"p","data":{"name":"n"}}]}
            """;

        var response = await ingest.SendAsync(
            "POST",
            $"/api/v1/events/batch?api_key={key}&other_keys={foreign},{expired},none,000000000000,%00,'",
            null,
            new StringContent(Batch, Encoding.UTF8, "application/json")
        );

        Assert.Equal(200, response.Status);
        Assert.Equal(
            includesNone ? [expired, "none"] : [expired],
            response.Json.GetProperty("same_tenant_keys").EnumerateArray().Select(id => id.GetString())
        );
    }

    static string IdOf(string key) => key.Split('_')[1];
}
