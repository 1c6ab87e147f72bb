using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;
using Pipeline.Operations.Health;

namespace Pipeline.Operations.Doctor;

/// <summary>Finds the problems in a processor's <c>/health</c>.</summary>
static class ProcessorFindings
{
    const string Host = "processors";

    public static IEnumerable<Finding> Of(ProcessorHealth health)
    {
        List<Finding> found = [.. HostFindings.Of(Host, health), .. Read(health)];
        if (!found.Exists(Causes.IsFault) && health.Status == "unhealthy")
            found.Add(
                new Finding(
                    Host,
                    "is not ready although all servers respond: the schema does not match this version, or a restore did not finish",
                    "run pipeline migrate; if a restore was interrupted, run the same pipeline restore command again"
                )
            );
        return found;
    }

    static IEnumerable<Finding> Read(ProcessorHealth health)
    {
        foreach (var topic in health.MissingTopics)
            yield return new Finding(Host, topic, MissingTopic.Fix, Cause.TopicMissing, MissingTopic.NameIn(topic));
        if (health.Schedules is { Error: { } schedulesError } schedules)
            yield return new Finding(
                Host,
                $"uses its previous schedules, because the file is invalid: {schedulesError}",
                $"correct {schedules.File}; until then, this processor can't be restarted"
            );
        if (health.Alerts?.Error is { } alertsError)
            yield return new Finding(
                Host,
                $"cannot send alerts, so nobody is notified of what schedules find: {alertsError}",
                "start Alertmanager, or correct Pipeline:Advisor:AlertmanagerUrl",
                Cause.AlertsUndelivered
            );
        var isKafkaDown = health.Dependencies.GetValueOrDefault(Dependencies.Kafka) is { Healthy: false };
        foreach (var (consumer, group) in health.Groups)
            if (!isKafkaDown && group.JoinError is { } error)
                yield return new Finding(
                    Host,
                    $"{consumer} cannot join its consumer group: {error}",
                    error.Contains("(InvalidSessionTimeout)", StringComparison.Ordinal)
                            ? "set Pipeline:Kafka:SessionTimeout between the brokers' group.min.session.timeout.ms and group.max.session.timeout.ms"
                        : error.Contains("(GroupCoordinatorNotAvailable)", StringComparison.Ordinal)
                            ? "check that the topic __consumer_offsets exists and that its leaders are reachable"
                        : "check Pipeline:Kafka:GroupPrefix, the group's ACLs and the brokers' group.max.size",
                    Cause.ConsumerFailing,
                    consumer
                );
        foreach (var (consumer, partitions) in health.Roads)
        foreach (var partition in partitions.Where(p => p.State == "stopped"))
            yield return new Finding(
                Host,
                $"{consumer} stopped at {partition.Topic}[{partition.Partition}]: {partition.LastError}",
                FixForStopped(partition),
                Cause.PartitionStopped,
                consumer
            );
        foreach (var (consumer, partitions) in health.Roads)
            if (partitions.Count(p => p.State == "paused") is > 0 and var paused)
                yield return new Finding(
                    Host,
                    $"{consumer} is paused by an operator: {paused} partitions",
                    "pipeline switch list shows who paused it and until when; pipeline switch end ID resumes it",
                    Cause.Paused,
                    consumer
                );
        foreach (var (dependency, breaker) in health.Breakers)
            if (breaker.State == "open")
                yield return new Finding(
                    Host,
                    $"the circuit breaker of {dependency} is open. Last error: {breaker.LastError}",
                    Remedies.For(dependency, breaker.LastError ?? ""),
                    Cause.ServerFailing,
                    dependency
                );
        foreach (var (consumer, partitions) in health.Roads)
            if (partitions.FindAll(p => p.State == "waiting") is [var first, ..] waiting)
                yield return Retrying(consumer, waiting.Count, first);
        foreach (var group in health.SharedGroups)
            yield return new Finding(
                Host,
                $"the consumer group {group} has members that don't report to this database, and they get some of its records",
                "if another installation uses this Kafka, give it its own Pipeline:Kafka:GroupPrefix and analysis topics; then, if you use InfluxDB, run pipeline tenants rewrite"
            );
        foreach (var trouble in health.PointTroubles ?? [])
            yield return new Finding(
                Host,
                $"cannot write InfluxDB points for tenant {trouble.Tenant}: {trouble.Problem}",
                "see docs/install/rabbitmq-and-influxdb.md, \"Tenant buckets\""
            );
        (string, string?)[] causes =
        [
            ("ledger_held_by", health.Retention?.LedgerHeldBy),
            ("rows_held_by", health.Retention?.RowsHeldBy),
            ("last_error", health.Retention?.LastError),
        ];
        foreach (var (field, held) in causes)
            if (held is not null)
                yield return new Finding(
                    Host,
                    $"retention: {held}",
                    "see docs/operate/retention.md",
                    Cause.Retention,
                    field
                );
    }

    static Finding Retrying(string consumer, int partitions, PartitionHealth first) =>
        new(
            Host,
            $"{consumer} is retrying on {partitions} partitions: {first.LastError}",
            "fix the cause; the records wait in Kafka until then",
            first.Failures?.Dependency is null ? Cause.ConsumerFailing : Cause.ServerFailing,
            first.Failures?.Dependency ?? consumer
        );

    /// <summary>The command that resumes a stopped partition, chosen by the code at the end of its error.</summary>
    static string FixForStopped(PartitionHealth partition)
    {
        var (error, position) = (partition.LastError ?? "", $"{partition.Topic} {partition.Partition}");
        return error.Contains("(topic_changed)", StringComparison.Ordinal)
                ? $"if the topic was recreated on purpose, run pipeline process --accept new_log {position}"
            : error.Contains("(records_expired)", StringComparison.Ordinal)
                ? $"to skip the deleted records and count them as expired, run pipeline process --accept loss {position}"
            : "see docs/operate/lost-records.md, \"A partition stopped\"";
    }
}
