using Pipeline.Operations.DeadLetters;
using Pipeline.Operations.Doctor;
using Pipeline.Operations.Instances;

namespace Pipeline.Ingest.Status.Overview;

/// <summary>What flows through each part of the pipeline, and what is wrong. Unknown values are null.</summary>
/// <param name="State">As in ops/status.</param>
/// <param name="EventsWaiting">
/// Events that are in Kafka but not in PostgreSQL. While PostgreSQL is unavailable, this is an estimate from the last
/// known offsets.
/// </param>
/// <param name="WaitingSince">When the oldest of them reached Kafka.</param>
/// <param name="Problems">One entry for each cause, worst first.</param>
/// <param name="AreAllChecked">False if some checks could not run, as when PostgreSQL is unavailable.</param>
/// <param name="AcceptedPerS">The rate at which all Ingests accept events, over about 10 seconds.</param>
/// <param name="RequestsTopic">The topic to which Ingest produces analysis jobs.</param>
/// <param name="DeadLetters">The open dead letters of all tenants, the most frequent first.</param>
sealed record PipelineOverview(
    DateTimeOffset At,
    string State,
    long? EventsWaiting,
    DateTimeOffset? WaitingSince,
    IReadOnlyList<PipelineProblem> Problems,
    bool AreAllChecked,
    double? AcceptedPerS,
    string RequestsTopic,
    IReadOnlyList<TopicStatus> Topics,
    IReadOnlyList<ConsumerStatus> Consumers,
    IReadOnlyList<StoreStatus> Stores,
    IReadOnlyList<ProcessorStatus>? Processors,
    IReadOnlyList<OpenDeadLetters>? DeadLetters,
    RabbitMqLoad? Rabbitmq
);

/// <summary>All findings that have one cause.</summary>
/// <param name="Cause">A stable code for the kind of problem, such as server_down.</param>
/// <param name="Subject">What the cause applies to, such as influxdb. It may be empty.</param>
/// <param name="IsCritical">Whether it stops or loses records.</param>
/// <param name="Fix">The action that the operator should take.</param>
/// <param name="Page">The page of the console on which an operator can fix it, or null.</param>
/// <param name="Findings">The first names the cause. The others are from other hosts, or are its symptoms.</param>
sealed record PipelineProblem(
    Cause Cause,
    string Subject,
    bool IsCritical,
    string Fix,
    string? Page,
    IReadOnlyList<Finding> Findings
)
{
    public static PipelineProblem Of(FindingGroup group) =>
        new(
            group.Main.Cause,
            group.Main.Subject,
            Causes.IsCritical(group.Main),
            group.Fix,
            Causes.PageOf(group.Main.Cause),
            [group.Main, .. group.Related]
        );
}
