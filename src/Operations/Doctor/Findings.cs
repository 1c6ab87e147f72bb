using Pipeline.Hosting.Kafka;

namespace Pipeline.Operations.Doctor;

/// <param name="Fix">What the operator should do.</param>
/// <param name="Processor">The name of the processor that it is about, if that is known.</param>
sealed record Finding(string Host, string What, string Fix, string? Processor = null);

/// <summary>Reads out of <c>/health</c> what is wrong.</summary>
static class Findings
{
    const string Ingest = "ingest",
        Processors = "processors";

    /// <summary>Events are put right by up to this much of a wrong clock, and figures hardly change.</summary>
    const double ClockSkewMaxS = 5;

    /// <param name="delivery">The response of <c>/health/delivery</c>.</param>
    /// <param name="ofFeatures">Included only if Ingest responds and shows its details.</param>
    public static IEnumerable<Finding> OfIngest(
        JsonObject? health,
        JsonObject? delivery,
        IEnumerable<Finding> ofFeatures
    )
    {
        if (SaysItsStatusAlone(health))
            return [NoAccess(Ingest, health!, delivery)];
        // Whatever else answers there, it is not this host.
        if (health?["in_flight_bytes"] is null)
            return
            [
                NotResponding(
                    Ingest,
                    "start Ingest, or set its address with --url; no events are accepted while it is down"
                ),
            ];
        return Read().Concat(DeliveryFindings.Of(delivery)).Concat(ofFeatures);

        IEnumerable<Finding> Read()
        {
            foreach (var finding in Dependencies(Ingest, health))
                yield return finding;
            if (
                Text(delivery, "code") == "store_unavailable"
                && Text(health, "dependencies.postgres.healthy") == "true"
            )
                yield return new Finding(
                    Ingest,
                    "cannot read traffic rules and dead letters, although PostgreSQL responds",
                    "check the load on PostgreSQL, and run pipeline migrate if the schema is not up to date"
                );
            foreach (var schedule in delivery?["failing_schedules"] as JsonArray ?? [])
                yield return new Finding(
                    "schedules",
                    $"schedule {Text(schedule, "name")} of tenant {Text(schedule, "tenant")} is failing: {Text(schedule, "reason")}",
                    "it raises no new alerts until you fix the cause; see docs/alerts.md, \"ScheduleFailing\""
                );
            foreach (var engine in health["engines"] as JsonArray ?? [])
                if (Text(engine, "last_error") is { Length: > 0 } error)
                    yield return new Finding(
                        Ingest,
                        $"analysis engine {Text(engine, "address")} is unavailable: {error}",
                        "start it, or correct its address in Pipeline:Analysis:Engines, in DNS or in its Pipeline:Discovery:Address"
                    );
            foreach (var flood in health["floods"] as JsonArray ?? [])
                yield return new Finding(
                    Ingest,
                    $"tenant {Text(flood, "tenant")} is causing a flood of dead letters: {Text(flood, "dead_letters")} of {Text(flood, "records")} records",
                    "find the cause with pipeline dlq groups, then fix the sender"
                );
            if (Number(health["backlog"], "closed_partitions") > 0)
                yield return new Finding(
                    Ingest,
                    $"{Text(health["backlog"], "closed_partitions")} partitions reject new events because their backlog of unstored events is full",
                    "wait for the processors to catch up; pipeline lag shows their progress"
                );
            if (Text(health["backlog"], "warning") is { Length: > 0 } warning)
                yield return new Finding(Ingest, warning, "change the topic's settings");
            if (health["backlog"]?["open_transactions"] is JsonArray { Count: > 0 } transactions)
                yield return new Finding(
                    "kafka",
                    "a producer's open transaction holds back later events in the events topic "
                        + $"({string.Join("; ", transactions.Select(t => $"partition {Text(t, "partition")} from offset {Text(t, "offset")}"))})",
                    "let the producer commit or abort it; kafka-transactions.sh describe-producers names the producer"
                );
            if (Number(health, "under_replicated_partitions") > 0)
                yield return new Finding(
                    Ingest,
                    $"{Text(health, "under_replicated_partitions")} partitions are under-replicated",
                    "check the Kafka brokers; one of them is down or slow"
                );
            if (Number(health, "waiting_batches") > 0)
                yield return new Finding(
                    Ingest,
                    $"{Text(health, "waiting_batches")} imported batches are queued in PostgreSQL, waiting for Kafka",
                    "nothing is lost; Ingest sends them as soon as Kafka is available"
                );
        }
    }

    static bool SaysItsStatusAlone(JsonObject? health) => health is { Count: 1 } && health.ContainsKey("status");

    /// <param name="problem">The error from a protected route. Unlike <c>/health</c>, it says why access is denied.</param>
    static Finding NoAccess(string host, JsonObject health, JsonObject? problem) =>
        Text(problem, "code") == "keys_unavailable"
            ? new(
                host,
                "cannot read the keys because PostgreSQL is unavailable",
                "start PostgreSQL, or correct Pipeline:Postgres:ConnectionString; the host's log has the error"
            )
            : new(
                host,
                $"is {Text(health, "status")} and shows no details. {Text(problem, "detail")}".TrimEnd(),
                "set PIPELINE_API_KEY to a key that has the metrics scope and covers all tenants"
            );

    /// <param name="servers">The response of <c>/health/servers</c>.</param>
    public static IEnumerable<Finding> OfProcessors(JsonObject? health, JsonObject? servers)
    {
        if (SaysItsStatusAlone(health))
            return [NoAccess(Processors, health!, servers)];
        if (health?["roads"] is null)
            return
            [
                NotResponding(
                    Processors,
                    "start the processors, or set their address with --processors-url; accepted events wait in Kafka until then"
                ),
            ];
        var found = Read().ToList();
        if (found.Count == 0 && Text(health, "status") == "unhealthy")
            found.Add(
                new Finding(
                    Processors,
                    "is not ready although all servers respond: the schema does not match this version, or a restore did not finish",
                    "run pipeline migrate; if a restore was interrupted, run the same pipeline restore command again"
                )
            );
        return found;

        IEnumerable<Finding> Read()
        {
            foreach (var finding in Dependencies(Processors, health))
                yield return finding;
            foreach (var topic in health["missing_topics"] as JsonArray ?? [])
                yield return new Finding(Processors, $"{topic}", MissingTopic.Fix);
            if (Text(health, "schedules.error") is { Length: > 0 } schedulesError)
                yield return new Finding(
                    Processors,
                    $"uses its previous schedules, because the file is invalid: {schedulesError}",
                    $"correct {Text(health, "schedules.file")}; until then, this processor can't be restarted"
                );
            if (Text(health, "alerts.error") is { Length: > 0 } alertsError)
                yield return new Finding(
                    Processors,
                    $"cannot send alerts, so nobody is notified of what schedules find: {alertsError}",
                    "start Alertmanager, or correct Pipeline:Advisor:AlertmanagerUrl"
                );
            var isKafkaDown = (bool?)health["dependencies"]?["kafka"]?["healthy"] == false;
            foreach (var (consumer, group) in health["groups"] as JsonObject ?? [])
                if (!isKafkaDown && Text(group, "join_error") is { Length: > 0 } error)
                    yield return new Finding(
                        Processors,
                        $"{consumer} cannot join its consumer group: {error}",
                        error.Contains("(InvalidSessionTimeout)", StringComparison.Ordinal)
                                ? "set Pipeline:Kafka:SessionTimeout between the brokers' group.min.session.timeout.ms and group.max.session.timeout.ms"
                            : error.Contains("(GroupCoordinatorNotAvailable)", StringComparison.Ordinal)
                                ? "check that the topic __consumer_offsets exists and that its leaders are reachable"
                            : "check Pipeline:Kafka:GroupPrefix, the group's ACLs and the brokers' group.max.size"
                    );
            foreach (var (consumer, partitions) in health["roads"] as JsonObject ?? [])
            foreach (var partition in (partitions as JsonArray ?? []).Where(p => Text(p, "state") == "stopped"))
                yield return new Finding(
                    Processors,
                    $"{consumer} stopped at {Text(partition, "topic")}[{Text(partition, "partition")}]: {Text(partition, "last_error")}",
                    MendOf(partition)
                );
            foreach (var (consumer, partitions) in health["roads"] as JsonObject ?? [])
                if ((partitions as JsonArray ?? []).Count(p => Text(p, "state") == "paused") is > 0 and var paused)
                    yield return new Finding(
                        Processors,
                        $"{consumer} is paused by an operator: {paused} partitions",
                        "pipeline switch list shows who paused it and until when; pipeline switch end ID resumes it"
                    );
            foreach (var (dependency, breaker) in health["breakers"] as JsonObject ?? [])
                if (Text(breaker, "state") == "open")
                    yield return new Finding(
                        Processors,
                        $"the circuit breaker of {dependency} is open. Last error: {Text(breaker, "last_error")}",
                        Remedies.For(dependency, Text(breaker, "last_error"))
                    );
            foreach (var (consumer, partitions) in health["roads"] as JsonObject ?? [])
                if (
                    (partitions as JsonArray ?? []).Where(p => Text(p, "state") == "waiting").ToList()
                    is [var first, ..] waiting
                )
                    yield return new Finding(
                        Processors,
                        $"{consumer} is retrying on {waiting.Count} partitions: {Text(first, "last_error")}",
                        "fix the cause; the records wait in Kafka until then"
                    );
            foreach (var group in health["shared_groups"] as JsonArray ?? [])
                yield return new Finding(
                    Processors,
                    $"the consumer group {group} has members that don't report to this database, and they get some of its records",
                    "if another installation uses this Kafka, give it its own Pipeline:Kafka:GroupPrefix and analysis topics; then, if you use InfluxDB, run pipeline tenants rewrite"
                );
            foreach (var trouble in health["point_troubles"] as JsonArray ?? [])
                yield return new Finding(
                    Processors,
                    $"cannot write InfluxDB points for tenant {Text(trouble, "tenant")}: {Text(trouble, "problem")}",
                    "see docs/install/rabbitmq-and-influxdb.md, \"Tenant buckets\""
                );
            foreach (var field in (string[])["ledger_held_by", "rows_held_by", "last_error"])
                if (Text(health["retention"], field) is { Length: > 0 } held)
                    yield return new Finding(Processors, $"retention: {held}", "see docs/operate/retention.md");
        }
    }

    /// <summary>The command that resumes a stopped partition, chosen by the code at the end of its error.</summary>
    static string MendOf(JsonNode? partition)
    {
        var (error, log) = (
            Text(partition, "last_error"),
            $"{Text(partition, "topic")} {Text(partition, "partition")}"
        );
        return error.Contains("(topic_changed)", StringComparison.Ordinal)
                ? $"if the topic was recreated on purpose, run pipeline process --accept new_log {log}"
            : error.Contains("(records_expired)", StringComparison.Ordinal)
                ? $"to skip the deleted records and count them as expired, run pipeline process --accept loss {log}"
            : "see docs/operate/lost-records.md, \"A partition stopped\"";
    }

    static Finding NotResponding(string host, string fix) => new(host, "is not responding", fix);

    static IEnumerable<Finding> Dependencies(string host, JsonObject health)
    {
        foreach (var (name, state) in health["dependencies"] as JsonObject ?? [])
            if (state?["healthy"]?.GetValue<bool>() == false)
                yield return MissingTopic.MatchesMessage(Text(state, "last_error"))
                    ? new Finding(host, Text(state, "last_error"), MissingTopic.Fix)
                    : new Finding(
                        host,
                        $"{name} is unavailable: {Text(state, "last_error")}",
                        Remedies.For(name, Text(state, "last_error"))
                    );
        foreach (var stuck in health["stuck_kafka_clients"] as JsonArray ?? [])
            yield return new Finding(
                host,
                $"the Kafka client {Text(stuck, "client")} {Text(stuck, "problem")} although Kafka responds, and was recreated",
                "wait a minute; if this persists, check the brokers' logs and restart the host"
            );
        if (Math.Abs(Number(health, "clock_skew_s")) > ClockSkewMaxS)
            yield return new Finding(
                host,
                $"its clock differs from PostgreSQL's by {Text(health, "clock_skew_s")} s",
                "synchronize both clocks with NTP"
            );
    }

    static string Text(JsonNode? node, string field) => JsonFields.Text(node, field);

    static double Number(JsonNode? node, string field) =>
        double.TryParse(Text(node, field), CultureInfo.InvariantCulture, out var number) ? number : 0;
}
