using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Http;
using Pipeline.Ingest.Health;
using Pipeline.Operations.Doctor;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Status;

/// <param name="IsComplete">False if some checks could not run, as when PostgreSQL is unavailable.</param>
sealed record FindingList(IReadOnlyList<FindingResponse> Findings, bool IsComplete);

/// <param name="Host">ingest, processors, or a server such as kafka.</param>
/// <param name="Processor">The name of the processor that the finding is about, or null.</param>
/// <param name="Fix">What the operator should do.</param>
sealed record FindingResponse(string Host, string? Processor, string Finding, string Fix);

/// <summary>Runs the checks of <c>pipeline doctor</c> on this Ingest and on the processors' heartbeats.</summary>
sealed class FindingsReader(
    HealthDetails health,
    DeliveryReader deliveries,
    InstanceStore store,
    DependencyWatch watch,
    TimeProvider clock
)
{
    const string Processors = "processors";

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public async Task<FindingList> ReadAsync(CancellationToken cancellationToken)
    {
        List<Instance>? instances = null;
        JsonObject? delivery = null;
        try
        {
            if (watch.IsHealthy(Dependencies.Postgres))
            {
                instances = await store.ListAsync(cancellationToken).WaitAsync(Timeout, clock, cancellationToken);
                delivery = ToJson(
                    await deliveries.ReadAsync(cancellationToken).WaitAsync(Timeout, clock, cancellationToken)
                );
            }
        }
        catch (TimeoutException)
        {
            // PostgreSQL or InfluxDB may be the cause. The probes report which one.
        }
        catch (Exception e) when (StoreFilter.IsUnavailable(e))
        {
            delivery = new JsonObject { ["code"] = "store_unavailable" };
        }
        var findings = Findings.OfIngest(ToJson(health.Describe()), delivery).Select(f => Describe(f));
        return new FindingList(
            [.. findings, .. instances is null ? [] : OfProcessors(instances)],
            delivery is not null && !delivery.ContainsKey("code")
        );
    }

    static IEnumerable<FindingResponse> OfProcessors(List<Instance> instances)
    {
        const string fix = "start the processors, or check their logs and their connection to PostgreSQL";
        var live = instances.Where(i => i.IsLive).Select(i => i.Heartbeat).ToList();
        foreach (var silent in instances.Where(i => !i.IsLive))
            yield return new FindingResponse(Processors, silent.Heartbeat.Name, "is not responding", fix);
        if (!instances.Exists(i => i.Heartbeat.Consumers.Contains(StatusBuilder.EventsPostgres)))
            yield return new FindingResponse(
                Processors,
                null,
                "no processor with the role events-postgres is running",
                fix
            );
        foreach (var heartbeat in live.OrderBy(h => h.Name, StringComparer.Ordinal))
        foreach (var finding in Findings.OfProcessors(heartbeat.Health, null))
            yield return Describe(finding, heartbeat.Name);

        // The processors share their servers, so each server is checked once.
        var servers = live.SelectMany(h => h.Servers)
            .DistinctBy(s => (JsonFields.Text(s, "server"), JsonFields.Text(s, "address")));
        foreach (var finding in ServerFindings.Of([.. servers.Select(s => s?.DeepClone())]))
            yield return Describe(finding);
    }

    static FindingResponse Describe(Finding finding, string? processor = null) =>
        new(finding.Host, processor, finding.What, finding.Fix);

    static JsonObject ToJson(object value) => JsonSerializer.SerializeToNode(value, ApiJson.Options)!.AsObject();
}
