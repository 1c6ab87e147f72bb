using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Operations.Trail;

/// <summary>Where an event is, and how it got there.</summary>
/// <param name="State">
/// <c>stored</c>; <c>row_gone</c> (stored, then erased or expired); <c>dead_letter</c> (an open one); <c>redriven</c>
/// (a dead letter that a redrive has closed); <c>discarded</c>; <c>in_flight</c> (in the topic but not processed yet);
/// <c>passed</c> (processed without a row: a duplicate, an erased event or an offset without a record); or
/// <c>unknown</c>.
/// </param>
/// <param name="Topic">Null, like the partition and the offset, if the event's position is unknown.</param>
/// <param name="Steps">The known steps, in time order.</param>
/// <param name="DeadLetters">Up to ten dead letters that contain the event's id or have its position.</param>
sealed record EventTrail(
    Guid? EventId,
    string State,
    string? Topic,
    int? Partition,
    long? Offset,
    IReadOnlyList<TrailStep> Steps,
    IReadOnlyList<DeadLetterPosition> DeadLetters
);

/// <param name="Step">occurred, sent, received, logged, failed or closed.</param>
sealed record TrailStep(DateTime At, string Step, string Detail);
