using static Pipeline.Operations.Doctor.JsonFields;

namespace Pipeline.Operations.Doctor;

/// <summary>Finds the problems in Ingest's <c>/health</c>.</summary>
static class IngestFindings
{
    const string Host = "ingest";

    /// <param name="delivery">The response of <c>/health/delivery</c>.</param>
    /// <param name="ofFeatures">Included only if Ingest responds and shows its details.</param>
    public static IEnumerable<Finding> Of(JsonObject? health, JsonObject? delivery, IEnumerable<Finding> ofFeatures)
    {
        if (HostFindings.HidesDetails(health))
            return [HostFindings.NoAccess(Host, health!, delivery)];
        // A response without this field comes from another program.
        if (health?["in_flight_bytes"] is null)
            return
            [
                new Finding(
                    Host,
                    "is not responding",
                    "start Ingest, or set its address with --url; no events are accepted while it is down",
                    Causes.IngestDown
                ),
            ];
        return
        [
            .. HostFindings.Of(Host, health),
            .. Read(health, delivery),
            .. DeliveryFindings.Of(delivery),
            .. ofFeatures,
        ];
    }

    static IEnumerable<Finding> Read(JsonObject health, JsonObject? delivery)
    {
        if (Text(delivery, "code") == "store_unavailable" && Text(health, "dependencies.postgres.healthy") == "true")
            yield return new Finding(
                Host,
                "cannot read traffic rules and dead letters, although PostgreSQL responds",
                "check the load on PostgreSQL, and run pipeline migrate if the schema is not up to date"
            );
        foreach (var engine in health["engines"] as JsonArray ?? [])
            if (Text(engine, "last_error") is { Length: > 0 } error)
                yield return new Finding(
                    Host,
                    $"analysis engine {Text(engine, "address")} is unavailable: {error}",
                    "start it, or correct its address in Pipeline:Analysis:Engines, in DNS or in its Pipeline:Discovery:Address",
                    Causes.EngineDown,
                    Text(engine, "address")
                );
        foreach (var flood in health["floods"] as JsonArray ?? [])
            yield return new Finding(
                Host,
                $"tenant {Text(flood, "tenant")} is causing a flood of dead letters: {Text(flood, "dead_letters")} of {Text(flood, "records")} records",
                "find the cause with pipeline dlq groups, then fix the sender",
                Causes.DeadLetterFlood,
                Text(flood, "tenant")
            );
        if (Number(health["backlog"], "closed_partitions") > 0)
            yield return new Finding(
                Host,
                $"{Text(health["backlog"], "closed_partitions")} partitions reject new events because their backlog of unstored events is full",
                "wait for the processors to catch up; pipeline lag shows their progress",
                Causes.BacklogFull
            );
        if (Text(health["backlog"], "warning") is { Length: > 0 } warning)
            yield return new Finding(Host, $"the events topic: {warning}", "see docs/install/kafka-brokers.md");
        if (health["backlog"]?["open_transactions"] is JsonArray { Count: > 0 } transactions)
            yield return new Finding(
                "kafka",
                "a producer's open transaction holds back later events in the events topic "
                    + $"({string.Join("; ", transactions.Select(t => $"partition {Text(t, "partition")} from offset {Text(t, "offset")}"))})",
                "let the producer commit or abort it; kafka-transactions.sh describe-producers names the producer",
                Causes.OpenTransaction
            );
        if (Number(health, "under_replicated_partitions") > 0)
            yield return new Finding(
                Host,
                $"{Text(health, "under_replicated_partitions")} partitions are under-replicated",
                "check the Kafka brokers; one of them is down or slow",
                Causes.UnderReplicated
            );
        if (Number(health, "waiting_batches") > 0)
            yield return new Finding(
                Host,
                $"{Text(health, "waiting_batches")} imported batches are queued in PostgreSQL, waiting for Kafka",
                "nothing is lost; Ingest sends them as soon as Kafka is available",
                Causes.BatchesWaiting
            );
    }
}
