using Pipeline.Features.Connectors;
using Pipeline.Hosting.Health;
using Pipeline.Ingest.Health;
using Pipeline.Operations.Discovery;
using Pipeline.Operations.Doctor;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Status;

/// <param name="IsComplete">False if some checks could not run, as when PostgreSQL is unavailable.</param>
sealed record FindingList(IReadOnlyList<FindingResponse> Findings, bool IsComplete);

/// <param name="Host">ingest, processors, instances, or a server such as kafka.</param>
/// <param name="Processor">The name of the processor that the finding is about, or null.</param>
/// <param name="Fix">The action that the operator should take.</param>
/// <param name="Cause">A stable code for the kind of problem, such as server_down.</param>
/// <param name="Subject">What the cause applies to, such as influxdb. It may be empty.</param>
sealed record FindingResponse(string Host, string? Processor, string Finding, string Fix, string Cause, string Subject)
{
    public static FindingResponse Of(Finding finding) =>
        new(finding.Host, finding.Processor, finding.What, finding.Fix, finding.Cause, finding.Subject);
}

/// <param name="Processors">The names of the registered processors.</param>
/// <param name="Addresses">The addresses of the registered processors.</param>
/// <param name="DeadAddresses">The addresses of the processors without a recent heartbeat.</param>
sealed record InstanceHealth(
    IReadOnlyList<string> Processors,
    IReadOnlyList<string> Addresses,
    IReadOnlyList<string> DeadAddresses,
    IReadOnlyList<FindingResponse> Findings
);

/// <summary>Runs the checks of <c>pipeline doctor</c> on this Ingest and on the processors' heartbeats.</summary>
sealed class FindingsReader(
    HealthDetails health,
    DeliveryHealthReader deliveryHealth,
    InstanceStore store,
    EngineDirectory engines,
    DependencyWatch monitor,
    TimeProvider clock
)
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <returns>The findings, and whether all checks could run.</returns>
    public async Task<(List<Finding> Findings, bool IsComplete)> ReadAsync(CancellationToken cancellationToken)
    {
        List<Instance>? instances = null;
        JsonObject? delivery = null;
        try
        {
            if (monitor.IsHealthy(Dependencies.Postgres))
            {
                instances = await store.ListAsync(cancellationToken).WaitAsync(Timeout, clock, cancellationToken);
                delivery = ToJson(
                    await deliveryHealth.ReadAsync(cancellationToken).WaitAsync(Timeout, clock, cancellationToken)
                );
            }
        }
        catch (TimeoutException)
        {
            // Return incomplete findings. The health probes report whether PostgreSQL or InfluxDB is the cause.
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            delivery = new JsonObject { ["code"] = "store_unavailable" };
        }
        var ownHealth = ToJson(health.Describe());
        InstanceFindings.RemoveEngines(ownHealth, DeadAddresses(instances ?? []));
        return (
            [
                .. IngestFindings.Of(ownHealth, delivery, ConnectorFindings.Of(delivery)),
                .. instances is null ? [] : Check(instances),
            ],
            delivery is not null && !delivery.ContainsKey("code")
        );
    }

    public async Task<InstanceHealth> CheckInstancesAsync(CancellationToken cancellationToken)
    {
        var instances = await store.ListAsync(cancellationToken);
        var processors = instances.Select(i => i.Heartbeat).Where(h => !h.IsIngest).ToList();
        return new InstanceHealth(
            [.. processors.Select(h => h.Name)],
            [.. processors.Select(h => h.Address).OfType<string>()],
            DeadAddresses(instances),
            [.. Check(instances).Select(FindingResponse.Of)]
        );
    }

    IEnumerable<Finding> Check(List<Instance> instances) =>
        InstanceFindings.Of(instances, monitor.Dependencies.Select(d => d.Name), engines.UsesRegistered);

    static List<string> DeadAddresses(List<Instance> instances) =>
        [.. instances.Where(i => !i.IsLive && !i.Heartbeat.IsIngest).Select(i => i.Heartbeat.Address).OfType<string>()];

    static JsonObject ToJson(object value) => JsonSerializer.SerializeToNode(value, ApiJson.Options)!.AsObject();
}
