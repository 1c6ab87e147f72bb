using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Envelopes;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Operations.DeadLetters.Redrive;

/// <summary>
/// Predicts the result of a redrive for a dry run, by applying the processors' checks in their order.
/// </summary>
sealed class RedriveForecast(IReadOnlyList<EventRule> rules, EventConflicts conflicts)
{
    /// <summary>Failures that only a real attempt can reproduce.</summary>
    static readonly FaultReason[] Unpredictable =
    [
        FaultReason.StoreRefused,
        FaultReason.InfluxRefused,
        FaultReason.ProcessorFailed,
        FaultReason.KilledProcessor,
    ];

    /// <summary>The events that the records so far would store.</summary>
    readonly Dictionary<(string Tenant, Guid EventId), byte[]> _earlier = [];

    /// <param name="record">The record that the redrive would produce.</param>
    public async Task<DeadLetterOutcome> PredictAsync(
        StoredDeadLetter deadLetter,
        RedriveRecord record,
        CancellationToken cancellationToken
    )
    {
        var reason = EventFault.ReasonOf(deadLetter.Reason);
        // Parsing a record that crashed the processors could crash this process too.
        if (
            reason != FaultReason.KilledProcessor
            && await CheckAsync(deadLetter, record, cancellationToken) is var (outcome, detail)
        )
            return DeadLetterOutcome.Of(deadLetter, outcome, detail);
        return Unpredictable.Contains(reason)
            ? DeadLetterOutcome.Of(
                deadLetter,
                DeadLetterOutcome.Uncertain,
                $"A dry run cannot check whether {deadLetter.Reason} would occur again."
            )
            : DeadLetterOutcome.Of(deadLetter, DeadLetterOutcome.Ready);
    }

    /// <returns>Null if no check keeps the event out.</returns>
    async Task<(string Outcome, string Detail)?> CheckAsync(
        StoredDeadLetter deadLetter,
        RedriveRecord record,
        CancellationToken cancellationToken
    )
    {
        if (Validate(record, out var target, out var read) is { Exists: true } fault)
            return (DeadLetterOutcome.WouldFail, Describe(fault, read.Message));
        if (TrafficRuleFilter.FindBlockingRule(rules, target) is { } rule)
            return (
                DeadLetterOutcome.WouldFail,
                $"Traffic rule {rule.Id} would {(rule.Kind == TrafficRuleKind.Redirect ? "redirect" : "drop")} it. "
                    + $"Run pipeline switch end {rule.Id} first."
            );
        var (key, conflict) = ((target.Tenant, target.EventId), new EventFault(FaultReason.ConflictingDuplicate));
        if (await conflicts.ExistsAsync(target.Tenant, target.EventId, read.Event, cancellationToken))
            return (DeadLetterOutcome.WouldFail, Describe(conflict));
        // The events of other consumers' dead letters are already stored.
        if (deadLetter.Consumer != RedriveRecordBuilder.EventsPostgres || _earlier.TryAdd(key, read.Event))
            return null;
        var detail =
            $"An earlier record of this redrive also has the event_id {target.EventId}, so only one is stored.";
        return EventConflicts.AreConflicting(target.EventId, _earlier[key], read.Event)
            ? (DeadLetterOutcome.WouldFail, Describe(conflict, detail))
            : (DeadLetterOutcome.Duplicate, detail);
    }

    static EventFault Validate(RedriveRecord record, out EventAttributes target, out ParsedRecord read)
    {
        (target, read) = (default, default);
        DeadLetterHeader? Header(string name) => record.Headers.LastOrDefault(h => h.Name == name);
        if (!RedriveHeader.TryParse(Header(Topics.RedriveHeaderName)!.Value, out var redrive))
            return new EventFault(FaultReason.InvalidHeader, Topics.RedriveHeaderName);
        if (!IngestHeader.TryParse(Header(Topics.IngestHeaderName)!.Value, out var header))
            return new EventFault(FaultReason.InvalidHeader, Topics.IngestHeaderName);
        long? attemptUs = null;
        if (Header(Topics.AttemptHeaderName) is { } attempt)
        {
            if (!AttemptHeader.TryParse(attempt.Value, out var attemptMs))
                return new EventFault(FaultReason.InvalidHeader, Topics.AttemptHeaderName);
            attemptUs = attemptMs * 1000;
        }

        ParsedEvent parsed = default;
        read = RecordParser.Parse(record.Value, record.Headers.Select(h => h.ToPair()), ref parsed);
        if (read.Fault.Exists)
            return read.Fault;
        var receivedUs = header!.ReceivedAtMs * 1000;
        var skewUs = OccurredAt.SkewUs(header.SentAtMs * 1000, attemptUs, receivedUs);
        if (!OccurredAt.TryCorrect(parsed.TimestampUs, skewUs, receivedUs, out _, out _))
            return new EventFault(FaultReason.TimestampOutOfRange, "timestamp");
        var eventId = parsed.EventIdToken.Kind == JsonTokenType.String ? parsed.EventId : redrive.DerivedId;
        target = EventRowFactory.ReadAttributes(parsed, read.Event, eventId, header.Tenant, header.Tool);
        return EventFault.None;
    }

    static string Describe(EventFault fault, string? message = null) => $"{fault.Code}: {message ?? fault.Detail}";
}
