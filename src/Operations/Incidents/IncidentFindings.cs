using Pipeline.Operations.Doctor;
using static Pipeline.Operations.Doctor.JsonFields;

namespace Pipeline.Operations.Incidents;

/// <summary>Turns the incidents in <c>/health/delivery</c> into findings.</summary>
static class IncidentFindings
{
    /// <summary>One restore causes an incident in every partition, so each topic gets one finding.</summary>
    public static IEnumerable<Finding> Of(JsonArray? incidents) =>
        (incidents ?? []).GroupBy(
            i => (Kind: Text(i, "kind"), Topic: Text(i, "topic")),
            (key, same) => Describe(key.Kind, key.Topic, [.. same])
        );

    static Finding Describe(string kind, string topic, List<JsonNode?> incidents)
    {
        IEnumerable<string> Values(string field) => incidents.Select(i => Text(i, field));
        var ranges = incidents.Select(i =>
            $"partition {Text(i, "partition")}, offsets {Text(i, "from_offset")} "
            + (kind == "recreation" ? "and later" : $"to {(long?)i?["to_offset"] - 1}")
        );
        // The times sort as text, and an unknown one is empty.
        var from = Values("lost_after").Min(StringComparer.Ordinal);
        var until = Values("detected_at").Max(StringComparer.Ordinal);
        var period = string.IsNullOrEmpty(from) ? $"before {until}" : $"between {from} and {until}";
        var (lost, resend) = Values("is_event_topic").Contains("true")
            ? ("Events", "send the events of that period again")
            : ("Analysis jobs or results", "submit the unfinished jobs of that period again");
        var effect = Values("stops_partition").Contains("true")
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
            $"{firstStep}{resend}, then run pipeline incidents acknowledge {string.Join(' ', Values("id"))}{effect}; see {guide}",
            Causes.RecordsLost,
            $"{topic} {kind}"
        );
    }
}
