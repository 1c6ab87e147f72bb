using Pipeline.Hosting.Health;
using Pipeline.Operations.Doctor;
using Pipeline.Operations.Instances;
using static Pipeline.Operations.Advisor.Rules.Wording;

namespace Pipeline.Operations.Advisor.Rules;

/// <summary>Finds an outage in the heartbeats, as Status does. Snapshots show it only after a minute or two.</summary>
static class Outages
{
    public static Bottleneck? Find(List<Instance> instances)
    {
        // This subject means that live processors have all of the dead one's consumers.
        var groups = FindingGroup.Of([
            .. InstanceFindings
                .Of(instances, ingestServers: [], usesRegistered: false)
                .Where(found => found is not { Cause: Cause.ProcessorsDown, Subject: "engine" }),
        ]);
        if (groups.Find(group => Causes.IsCritical(group.Main)) is not { Main: var finding, Fix: var fix })
            return null;
        var (kind, summary) = finding.Cause switch
        {
            Cause.ServerDown => (finding.Subject, $"{ServerName(finding.Subject)} is unavailable."),
            Cause.ServerFailing => (finding.Subject, $"Requests to {ServerName(finding.Subject)} are failing."),
            Cause.TopicMissing => (Dependencies.Kafka, $"The Kafka topic {finding.Subject} is missing or denied."),
            Cause.ProcessorsDown when !instances.Exists(i => i.IsLive && !i.Heartbeat.IsIngest) => (
                "consumer_stopped",
                "No processor is running."
            ),
            _ => ("consumer_stopped", "A consumer isn't running."),
        };
        return new Bottleneck(
            kind,
            summary,
            [$"{finding.Processor ?? finding.Host}: {finding.What}"],
            $"To fix it, {fix}.",
            Process: finding.Processor
        );
    }
}
