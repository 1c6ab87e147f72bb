using Pipeline.Operations.Doctor;

namespace Pipeline.Operations.Incidents;

/// <summary>Turns the incidents in <c>/health/delivery</c> into findings.</summary>
static class IncidentFindings
{
    /// <summary>One restore causes an incident in every partition, so each topic gets one finding.</summary>
    public static IEnumerable<Finding> Of(IEnumerable<Incident> incidents) =>
        incidents.GroupBy(i => (i.Kind, i.Topic), (key, same) => Describe(key.Kind, key.Topic, [.. same]));

    static Finding Describe(string kind, string topic, List<Incident> incidents)
    {
        var ranges = incidents.Select(i =>
            $"partition {i.Partition}, offsets {i.FromOffset} {(kind == "recreation" ? "and later" : $"to {i.ToOffset - 1}")}"
        );
        var until = incidents.Max(i => i.DetectedAt);
        var period = incidents.Exists(i => i.LostAfter is null)
            ? $"before {until:u}"
            : $"between {incidents.Min(i => i.LostAfter):u} and {until:u}";
        var (lost, resend) = incidents.Exists(i => i.IsEventTopic)
            ? ("Events", "send the events of that period again")
            : ("Analysis jobs or results", "submit the unfinished jobs of that period again");
        var effect = incidents.Exists(i => i.StopsPartition)
            ? ", which also resumes the stopped partitions and may store some old events twice"
            : "";
        const string Stopped = "docs/operate/lost-records.md#a-partition-stopped";
        var (what, firstStep, guide) = kind switch
        {
            "compaction" => (
                "has gaps from compaction",
                "set cleanup.policy=delete on the topic once the processors have caught up, ",
                "docs/install/kafka-brokers.md#compacted-topics"
            ),
            "expiry" => ("lost unread records to retention", "", Stopped),
            "first_start" => ("lost accepted events before the processors first read it", "", Stopped),
            "recreation" => ("was replaced by a new topic", "", Stopped),
            _ => ("lost records", "", "docs/operate/lost-records.md"),
        };
        return new Finding(
            "kafka",
            $"topic {topic} {what} ({string.Join("; ", ranges)}). {lost} that were accepted {period} and not yet stored may be missing",
            $"{firstStep}{resend}, then run pipeline incidents acknowledge {string.Join(' ', incidents.Select(i => i.Id))}{effect}; see {guide}",
            Cause.RecordsLost,
            $"{topic} {kind}"
        );
    }
}
