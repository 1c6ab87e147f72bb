using System.Text.Json.Serialization;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Operations.DeadLetters.Redrive;

/// <summary>Unknown fields are rejected, because a misspelled <c>dry_run</c> would start a real run.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
sealed record RedriveRequest(
    [property: Description("A JSON Patch (RFC 6902) to apply to each event. Default: events are unchanged.")]
        JsonNode? Patch = null,
    [property: Description("Report what would happen, without changing anything. Default false.")] bool DryRun = false
);

/// <inheritdoc cref="RedriveRequest"/>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
sealed record DiscardRequest(
    [property: Description("Report what would happen, without changing anything. Default false.")] bool DryRun = false
);

/// <param name="Outcome">
/// <c>produced</c> (the event is in the topic again), <c>discarded</c> or <c>refused</c> (nothing was done). A dry run
/// reports <c>ready</c> (it would succeed), <c>would_fail</c> (the event would not be stored), <c>duplicate</c> (it
/// would count as a copy of an earlier event of this request) or <c>uncertain</c> (only a real attempt can tell).
/// </param>
/// <param name="Detail">Why it was rejected or would fail again. Otherwise null.</param>
sealed record DeadLetterOutcome(
    string Consumer,
    string Topic,
    string TopicId,
    int Partition,
    long Offset,
    string Outcome,
    string? Detail
)
{
    internal const string Produced = "produced",
        Refused = "refused",
        Discarded = "discarded",
        Ready = "ready",
        WouldFail = "would_fail",
        Duplicate = "duplicate",
        Uncertain = "uncertain";

    internal static DeadLetterOutcome Rejected(StoredDeadLetter source, string detail) => Of(source, Refused, detail);

    internal static DeadLetterOutcome Of(StoredDeadLetter source, string outcome, string? detail = null) =>
        new(source.Consumer, source.Topic, source.TopicId, source.Partition, source.Offset, outcome, detail);
}

/// <param name="Outcomes">One for each dead letter, oldest first.</param>
/// <param name="NextCursor">
/// Pass it as <c>cursor</c> to continue. Null when there are no more. Records that failed after the first request are
/// not included.
/// </param>
sealed record DeadLetterOutcomes(bool DryRun, IReadOnlyList<DeadLetterOutcome> Outcomes, string? NextCursor);
