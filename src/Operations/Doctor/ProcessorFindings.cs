using Pipeline.Hosting.Kafka;
using static Pipeline.Operations.Doctor.JsonFields;

namespace Pipeline.Operations.Doctor;

/// <summary>Finds the problems in a processor's <c>/health</c>.</summary>
static class ProcessorFindings
{
    const string Host = "processors";

    /// <param name="servers">The response of <c>/health/servers</c>.</param>
    public static IEnumerable<Finding> Of(JsonObject? health, JsonObject? servers)
    {
        if (HostFindings.HidesDetails(health))
            return [HostFindings.NoAccess(Host, health!, servers)];
        if (health?["roads"] is null)
            return
            [
                new Finding(
                    Host,
                    "is not responding",
                    "start the processors, or set their address with --processors-url; accepted events wait in Kafka until then",
                    Causes.ProcessorsDown
                ),
            ];
        List<Finding> found = [.. HostFindings.Of(Host, health), .. Read(health)];
        if (!found.Exists(Causes.IsFault) && Text(health, "status") == "unhealthy")
            found.Add(
                new Finding(
                    Host,
                    "is not ready although all servers respond: the schema does not match this version, or a restore did not finish",
                    "run pipeline migrate; if a restore was interrupted, run the same pipeline restore command again"
                )
            );
        return found;
    }

    static IEnumerable<Finding> Read(JsonObject health)
    {
        foreach (var topic in health["missing_topics"] as JsonArray ?? [])
            yield return new Finding(
                Host,
                $"{topic}",
                MissingTopic.Fix,
                Causes.TopicMissing,
                MissingTopic.NameIn($"{topic}")
            );
        if (Text(health, "schedules.error") is { Length: > 0 } schedulesError)
            yield return new Finding(
                Host,
                $"uses its previous schedules, because the file is invalid: {schedulesError}",
                $"correct {Text(health, "schedules.file")}; until then, this processor can't be restarted"
            );
        if (Text(health, "alerts.error") is { Length: > 0 } alertsError)
            yield return new Finding(
                Host,
                $"cannot send alerts, so nobody is notified of what schedules find: {alertsError}",
                "start Alertmanager, or correct Pipeline:Advisor:AlertmanagerUrl",
                Causes.AlertsUndelivered
            );
        var isKafkaDown = (bool?)health["dependencies"]?["kafka"]?["healthy"] == false;
        foreach (var (consumer, group) in health["groups"] as JsonObject ?? [])
            if (!isKafkaDown && Text(group, "join_error") is { Length: > 0 } error)
                yield return new Finding(
                    Host,
                    $"{consumer} cannot join its consumer group: {error}",
                    error.Contains("(InvalidSessionTimeout)", StringComparison.Ordinal)
                            ? "set Pipeline:Kafka:SessionTimeout between the brokers' group.min.session.timeout.ms and group.max.session.timeout.ms"
                        : error.Contains("(GroupCoordinatorNotAvailable)", StringComparison.Ordinal)
                            ? "check that the topic __consumer_offsets exists and that its leaders are reachable"
                        : "check Pipeline:Kafka:GroupPrefix, the group's ACLs and the brokers' group.max.size",
                    Causes.ConsumerFailing,
                    consumer
                );
        foreach (var (consumer, partitions) in health["roads"] as JsonObject ?? [])
        foreach (var partition in (partitions as JsonArray ?? []).Where(p => Text(p, "state") == "stopped"))
            yield return new Finding(
                Host,
                $"{consumer} stopped at {Text(partition, "topic")}[{Text(partition, "partition")}]: {Text(partition, "last_error")}",
                FixForStopped(partition),
                Causes.PartitionStopped,
                consumer
            );
        foreach (var (consumer, partitions) in health["roads"] as JsonObject ?? [])
            if ((partitions as JsonArray ?? []).Count(p => Text(p, "state") == "paused") is > 0 and var paused)
                yield return new Finding(
                    Host,
                    $"{consumer} is paused by an operator: {paused} partitions",
                    "pipeline switch list shows who paused it and until when; pipeline switch end ID resumes it",
                    Causes.Paused,
                    consumer
                );
        foreach (var (dependency, breaker) in health["breakers"] as JsonObject ?? [])
            if (Text(breaker, "state") == "open")
                yield return new Finding(
                    Host,
                    $"the circuit breaker of {dependency} is open. Last error: {Text(breaker, "last_error")}",
                    Remedies.For(dependency, Text(breaker, "last_error")),
                    Causes.ServerFailing,
                    dependency
                );
        foreach (var (consumer, partitions) in health["roads"] as JsonObject ?? [])
            if (
                (partitions as JsonArray ?? []).Where(p => Text(p, "state") == "waiting").ToList()
                is [var first, ..] waiting
            )
                yield return Retrying(consumer, waiting.Count, first);
        foreach (var group in health["shared_groups"] as JsonArray ?? [])
            yield return new Finding(
                Host,
                $"the consumer group {group} has members that don't report to this database, and they get some of its records",
                "if another installation uses this Kafka, give it its own Pipeline:Kafka:GroupPrefix and analysis topics; then, if you use InfluxDB, run pipeline tenants rewrite"
            );
        foreach (var trouble in health["point_troubles"] as JsonArray ?? [])
            yield return new Finding(
                Host,
                $"cannot write InfluxDB points for tenant {Text(trouble, "tenant")}: {Text(trouble, "problem")}",
                "see docs/install/rabbitmq-and-influxdb.md, \"Tenant buckets\""
            );
        foreach (var field in (string[])["ledger_held_by", "rows_held_by", "last_error"])
            if (Text(health["retention"], field) is { Length: > 0 } held)
                yield return new Finding(
                    Host,
                    $"retention: {held}",
                    "see docs/operate/retention.md",
                    Causes.Retention,
                    field
                );
    }

    static Finding Retrying(string consumer, int partitions, JsonNode? first)
    {
        var finding = new Finding(
            Host,
            $"{consumer} is retrying on {partitions} partitions: {Text(first, "last_error")}",
            "fix the cause; the records wait in Kafka until then",
            Causes.ConsumerFailing,
            consumer
        );
        return Text(first, "failures.dependency") is { Length: > 0 } server
            ? finding with
            {
                Cause = Causes.ServerFailing,
                Subject = server,
            }
            : finding;
    }

    /// <summary>The command that resumes a stopped partition, chosen by the code at the end of its error.</summary>
    static string FixForStopped(JsonNode? partition)
    {
        var (error, position) = (
            Text(partition, "last_error"),
            $"{Text(partition, "topic")} {Text(partition, "partition")}"
        );
        return error.Contains("(topic_changed)", StringComparison.Ordinal)
                ? $"if the topic was recreated on purpose, run pipeline process --accept new_log {position}"
            : error.Contains("(records_expired)", StringComparison.Ordinal)
                ? $"to skip the deleted records and count them as expired, run pipeline process --accept loss {position}"
            : "see docs/operate/lost-records.md, \"A partition stopped\"";
    }
}
