using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;
using static Pipeline.Operations.Doctor.JsonFields;

namespace Pipeline.Operations.Doctor;

/// <summary>Finds the problems in the parts of <c>/health</c> that both hosts have.</summary>
static class HostFindings
{
    /// <summary>A smaller difference between the clocks hardly changes the statistics.</summary>
    const double ClockSkewMaxS = 5;

    public static IEnumerable<Finding> Of(string host, JsonObject health)
    {
        foreach (var (name, state) in health["dependencies"] as JsonObject ?? [])
            if (state?["healthy"]?.GetValue<bool>() == false)
                yield return Unavailable(host, name, Text(state, "last_error"));
        foreach (var stuck in health["stuck_kafka_clients"] as JsonArray ?? [])
            yield return new Finding(
                host,
                $"the Kafka client {Text(stuck, "client")} {Text(stuck, "problem")} although Kafka responds, and was recreated",
                "wait a minute; if this persists, check the brokers' logs and restart the host"
            );
        if (Math.Abs(Number(health, "clock_skew_s") ?? 0) > ClockSkewMaxS)
            yield return new Finding(
                host,
                $"its clock differs from PostgreSQL's by {Text(health, "clock_skew_s")} s",
                "synchronize both clocks with NTP"
            );
        foreach (var source in health["rejected_sources"] as JsonArray ?? [])
            yield return new Finding(
                host,
                Text(source, "problem"),
                Text(source, "fix"),
                Causes.SourceRejected,
                Text(source, "subject")
            );
    }

    /// <summary>A host shows only its status to a caller without the scope <c>metrics</c>.</summary>
    public static bool HidesDetails(JsonObject? health) => health is { Count: 1 } && health.ContainsKey("status");

    /// <param name="problem">
    /// The error from a protected route. Unlike <c>/health</c>, it says why access is denied.
    /// </param>
    public static Finding NoAccess(string host, JsonObject health, JsonObject? problem) =>
        Text(problem, "code") == "keys_unavailable"
            ? new(
                host,
                "cannot read the keys because PostgreSQL is unavailable",
                "start PostgreSQL, or correct Pipeline:Postgres:ConnectionString; the host's log has the error",
                Causes.ServerDown,
                Dependencies.Postgres
            )
            : new(
                host,
                $"is {Text(health, "status")} and shows no details. {Text(problem, "detail")}".TrimEnd(),
                "set PIPELINE_API_KEY to a key that has the metrics scope and covers all tenants"
            );

    static Finding Unavailable(string host, string server, string error) =>
        MissingTopic.MatchesMessage(error)
            ? new(host, error, MissingTopic.Fix, Causes.TopicMissing, MissingTopic.NameIn(error))
            : new(
                host,
                $"{server} is unavailable: {error}",
                Remedies.For(server, error),
                Remedies.IsRejection(error) ? Causes.ServerFailing : Causes.ServerDown,
                server
            );
}
