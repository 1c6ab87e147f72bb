using Pipeline.Hosting.Health;
using Pipeline.Ingest.Health;
using Pipeline.Ingest.Transforms;
using Pipeline.Operations.Discovery;
using Pipeline.Operations.Doctor;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Doctor;

/// <param name="IsComplete">False if some checks could not run, as when PostgreSQL is unavailable.</param>
sealed record FindingList(IReadOnlyList<Finding> Findings, bool IsComplete);

/// <summary>Runs the checks of <c>pipeline doctor</c> on this Ingest and on the processors' heartbeats.</summary>
sealed class FindingsReader(
    HealthDetails health,
    DeliveryHealthReader deliveryHealth,
    InstanceStore store,
    EngineDirectory engines,
    MappedLagReader mappedTopics,
    DependencyWatch monitor,
    TimeProvider clock
)
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public async Task<FindingList> ReadAsync(CancellationToken cancellationToken)
    {
        InstanceHealth? instances = null;
        DeliveryHealth? delivery = null;
        var isStoreUnavailable = false;
        try
        {
            if (monitor.IsHealthy(Dependencies.Postgres))
            {
                instances = await CheckInstancesAsync(cancellationToken).WaitAsync(Timeout, clock, cancellationToken);
                delivery = await deliveryHealth
                    .ReadAsync(cancellationToken)
                    .WaitAsync(Timeout, clock, cancellationToken);
            }
        }
        catch (TimeoutException)
        {
            // Return incomplete findings. The health probes report whether PostgreSQL or InfluxDB is the cause.
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            isStoreUnavailable = true;
        }
        return new(
            Checkup.Merge(new(health.Describe(), delivery, instances, isStoreUnavailable)),
            delivery is not null
        );
    }

    public async Task<InstanceHealth> CheckInstancesAsync(CancellationToken cancellationToken)
    {
        var instances = await store.ListAsync(cancellationToken);
        var processors = instances.FindAll(i => !i.Heartbeat.IsIngest);
        return new InstanceHealth(
            [.. processors.Select(i => i.Heartbeat.Name)],
            [.. processors.Select(i => i.Heartbeat.Address).OfType<string>()],
            [.. processors.Where(i => !i.IsLive).Select(i => i.Heartbeat.Address).OfType<string>()],
            [
                .. InstanceFindings.Of(instances, monitor.Dependencies.Select(d => d.Name), engines.UsesRegistered),
                .. await mappedTopics.CheckAsync(instances, cancellationToken),
            ]
        );
    }
}
