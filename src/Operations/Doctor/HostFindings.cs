using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;
using Pipeline.Operations.Health;

namespace Pipeline.Operations.Doctor;

/// <summary>Finds the problems in the parts of <c>/health</c> that both hosts have.</summary>
static class HostFindings
{
    /// <summary>A smaller difference between the clocks hardly changes the statistics.</summary>
    const double ClockSkewMaxS = 5;

    public static IEnumerable<Finding> Of(string host, HostHealth health)
    {
        foreach (var (name, state) in health.Dependencies)
            if (state is { Healthy: false })
                yield return Unavailable(host, name, state.LastError ?? "");
        foreach (var (client, problem) in health.StuckKafkaClients)
            yield return new Finding(
                host,
                $"the Kafka client {client} {problem} although Kafka responds, and was recreated",
                "wait a minute; if this persists, check the brokers' logs and restart the host"
            );
        if (Math.Abs(health.ClockSkewS ?? 0) > ClockSkewMaxS)
            yield return new Finding(
                host,
                $"its clock differs from PostgreSQL's by {health.ClockSkewS} s",
                "synchronize both clocks with NTP"
            );
        foreach (var source in health.RejectedSources)
            yield return new Finding(host, source.Problem, source.Fix, Cause.SourceRejected, source.Subject);
    }

    /// <param name="problem">The error from a protected route. Unlike <c>/health</c>, it says why access is denied.</param>
    /// <returns>Null unless the host hides its details.</returns>
    public static Finding? NoAccess(string host, BriefHealth? health, Problem? problem) =>
        health is null ? null
        : problem?.Code == "keys_unavailable"
            ? new(
                host,
                "cannot read the keys because PostgreSQL is unavailable",
                "start PostgreSQL, or correct Pipeline:Postgres:ConnectionString; the host's log has the error",
                Cause.ServerDown,
                Dependencies.Postgres
            )
        : new(
            host,
            $"is {health.Status} and shows no details. {problem?.Detail}".TrimEnd(),
            "set PIPELINE_API_KEY to a key that has the metrics scope and covers all tenants"
        );

    static Finding Unavailable(string host, string server, string error) =>
        MissingTopic.MatchesMessage(error)
            ? new(host, error, MissingTopic.Fix, Cause.TopicMissing, MissingTopic.NameIn(error))
            : new(
                host,
                $"{server} is unavailable: {error}",
                Remedies.For(server, error),
                Remedies.IsRejection(error) ? Cause.ServerFailing : Cause.ServerDown,
                server
            );
}
