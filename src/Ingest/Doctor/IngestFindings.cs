using Pipeline.Hosting.Health;
using Pipeline.Ingest.Health;
using Pipeline.Operations.Doctor;

namespace Pipeline.Ingest.Doctor;

/// <summary>Finds the problems in Ingest's <c>/health</c>.</summary>
static class IngestFindings
{
    const string Host = "ingest";

    /// <param name="deadAddresses">The engines at these addresses are left out, because each has its own finding.</param>
    public static IEnumerable<Finding> Of(
        IngestHealth health,
        bool isStoreUnavailable,
        IReadOnlyList<string> deadAddresses
    )
    {
        foreach (var finding in HostFindings.Of(Host, health))
            yield return finding;
        if (isStoreUnavailable && health.Dependencies.GetValueOrDefault(Dependencies.Postgres) is { Healthy: true })
            yield return new Finding(
                Host,
                "cannot read traffic rules and dead letters, although PostgreSQL responds",
                "check the load on PostgreSQL, and run pipeline migrate if the schema is not up to date"
            );
        foreach (var (address, error) in (health.Engines ?? []).Select(e => (e.Address.OriginalString, e.LastError)))
            if (error is not null && !deadAddresses.Any(dead => InstanceFindings.IsSameAddress(dead, address)))
                yield return new Finding(
                    Host,
                    $"analysis engine {address} is unavailable: {error}",
                    "start it, or correct its address in Pipeline:Analysis:Engines, in DNS or in its Pipeline:Discovery:Address",
                    Cause.EngineDown,
                    address
                );
        foreach (var flood in health.Floods ?? [])
            yield return new Finding(
                Host,
                $"tenant {flood.Tenant} is causing a flood of dead letters: {flood.DeadLetters} of {flood.Records} records",
                "find the cause with pipeline dlq groups, then fix the sender",
                Cause.DeadLetterFlood,
                flood.Tenant
            );
        if (health.Backlog?.ClosedPartitions > 0)
            yield return new Finding(
                Host,
                $"{health.Backlog.ClosedPartitions} partitions reject new events because their backlog of unstored events is full",
                "wait for the processors to catch up; pipeline lag shows their progress",
                Cause.BacklogFull
            );
        if (health.Backlog?.Warning is { } warning)
            yield return new Finding(Host, $"the events topic: {warning}", "see docs/install/kafka-brokers.md");
        if (health.Backlog?.OpenTransactions is { Count: > 0 } transactions)
            yield return new Finding(
                "kafka",
                "a producer's open transaction holds back later events in the events topic "
                    + $"({string.Join("; ", transactions.Select(t => $"partition {t.Partition} from offset {t.Offset}"))})",
                "let the producer commit or abort it; kafka-transactions.sh describe-producers names the producer",
                Cause.OpenTransaction
            );
        if (health.UnderReplicatedPartitions > 0)
            yield return new Finding(
                Host,
                $"{health.UnderReplicatedPartitions} partitions are under-replicated",
                "check the Kafka brokers; one of them is down or slow",
                Cause.UnderReplicated
            );
        if (health.WaitingBatches > 0)
            yield return new Finding(
                Host,
                $"{health.WaitingBatches} imported batches are queued in PostgreSQL, waiting for Kafka",
                "nothing is lost; Ingest sends them as soon as Kafka is available",
                Cause.BatchesWaiting
            );
    }
}
