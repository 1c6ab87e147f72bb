using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Security;

/// <summary>HTTPS to the hosts, and TLS from them to every server (docs/secure/network.md).</summary>
[Release]
public sealed class EncryptionTests
{
    const string Events = """
        {"batch_id":"b","events":[{"event_type":"performance","timestamp":"2026-03-02T10:00:00Z","user_id":"ann","project_id":"streets","data":{"fps":60}}]}
        """;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_event_is_encrypted_on_every_hop_and_a_wrong_CA_or_password_is_reported()
    {
        await using var servers = await EncryptedServers.StartAsync();
        await AssertEventIsStoredAsync(servers);
        await using var withWrongCa = Launch(
            "Processors",
            [
                .. await servers.SettingsAsync(servers.OtherAuthority),
                .. await servers.SecretSettingsAsync(servers.OtherAuthority, EncryptedServers.Password),
            ]
        );
        await using var withWrongPassword = Launch(
            "Ingest",
            [
                .. await servers.SettingsAsync(servers.Authority),
                .. await servers.SecretSettingsAsync(servers.Authority, "of-no-server"),
            ]
        );
        using var client = servers.NewClient();
        await WaitForCauseAsync(client, withWrongCa, "certificate", "kafka", "postgres", "rabbitmq", "influxdb");
        // InfluxDB checks the password only on a write or a query.
        await WaitForCauseAsync(client, withWrongPassword, "uthentication failed", "kafka", "postgres");
    }

    static async Task AssertEventIsStoredAsync(EncryptedServers servers)
    {
        (string, string)[] settings =
        [
            .. await servers.SettingsAsync(servers.Authority),
            .. servers.InFiles(await servers.SecretSettingsAsync(servers.Authority, EncryptedServers.Password)),
            ("Pipeline__Auth__Mode", "Keys"),
        ];
        using var client = servers.NewClient();
        await using var processors = Launch("Processors", settings);
        await processors.WaitUntilListeningAsync();
        await ReadyAsync(client, processors);
        client.DefaultRequestHeaders.Add("X-API-Key", await FirstKeyAsync(settings));
        await using var ingest = Launch("Ingest", settings);
        await ingest.WaitUntilListeningAsync();
        await ReadyAsync(client, ingest);

        await Until.DoneAsync(
            "the event is accepted",
            async () =>
            {
                using var events = new StringContent(Events, Encoding.UTF8, "application/json");
                using var response = await client.PostAsync(
                    new Uri(ingest.Url, "api/v1/events/batch"),
                    events,
                    Cancellation
                );
                return response.StatusCode;
            },
            status => status == HttpStatusCode.OK
        );
        await Until.DoneAsync(
            "the event is in PostgreSQL",
            () => servers.ValueAsync<long>("SELECT count(*) FROM pipeline.events"),
            rows => rows == 1
        );
        await Until.DoneAsync(
            "the event is in InfluxDB",
            () => servers.QueryInfluxAsync("SELECT count(*) FROM efficiency_events"),
            points => points.Contains("series", StringComparison.Ordinal)
        );
        // Each RabbitMQ consumer has its own connection, and uses a different library than the publisher.
        await Until.DoneAsync(
            "the RabbitMQ consumers are running",
            async () => (await HealthAsync(client, processors)).GetProperty("failures"),
            failures => failures.EnumerateObject().All(f => f.Value.GetProperty("running").GetBoolean())
        );
        Assert.Equal(
            0,
            await servers.ValueAsync<long>(
                "SELECT count(*) FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) WHERE usename = 'pipeline' AND NOT ssl"
            )
        );
    }

    static async Task<string> FirstKeyAsync((string, string)[] settings)
    {
        await using var keys = Launch("Cli", settings, "keys", "init");
        Assert.Equal(0, await keys.WaitForCompletionAsync());
        return Regex.Match(keys.Output, "plk_[0-9a-f]{12}_[0-9A-Za-z_-]{43}").Value;
    }

    /// <summary>Waits until both the log and /health report the cause for each of these servers.</summary>
    static async Task WaitForCauseAsync(HttpClient client, HostProcess host, string cause, params string[] dependencies)
    {
        await host.WaitUntilListeningAsync();
        await Until.DoneAsync(
            $"{host.Name} reports for each server: {cause}",
            async () =>
                (await HealthAsync(client, host))
                    .GetProperty("dependencies")
                    .EnumerateObject()
                    .Where(d => dependencies.Contains(d.Name))
                    .Where(d =>
                        // The value is null until the first probe.
                        d.Value.ValueKind != JsonValueKind.Object
                        || !$"{d.Value.GetProperty("last_error")}".Contains(cause, StringComparison.Ordinal)
                        || !Regex.IsMatch(host.Output, $"{d.Name} is not ready: .*{cause}")
                    )
                    .Select(d => d.ToString())
                    .ToList(),
            unreported => unreported.Count == 0,
            host.ProgressAsync
        );
    }

    static HostProcess Launch(string host, (string Name, string Value)[] settings, params string[] arguments) =>
        new(host, settings.Select(s => KeyValuePair.Create(s.Name, s.Value)), arguments);

    static Task ReadyAsync(HttpClient client, HostProcess host) =>
        Until.DoneAsync(
            $"{host.Name} is ready",
            async () => (await client.GetAsync(new Uri(host.Url, "health/ready"), Cancellation)).StatusCode,
            status => status == HttpStatusCode.OK,
            host.ProgressAsync
        );

    static async Task<JsonElement> HealthAsync(HttpClient client, HostProcess host)
    {
        using var response = await client.GetAsync(new Uri(host.Url, "health"), Cancellation);
        return await response.Content.ReadFromJsonAsync<JsonElement>(Cancellation);
    }
}
