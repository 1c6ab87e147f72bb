using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Operations.DeadLetters.Redrive;

/// <summary>
/// Sends dead-lettered events back through the events topic, which remains the only way into the stores. The consumer
/// that stores an event closes its dead letter. Until then, the dead letter stays open and can be redriven again.
/// </summary>
sealed class Redriver(
    IRedriveProducer producer,
    TrafficRuleReader rules,
    EventConflicts conflicts,
    PendingRedrives pending,
    IMappedRedriver mapped
)
{
    /// <returns>
    /// The outcomes in order, up to the first event that the backlog has no room for. Null if Kafka accepted none and a
    /// retry may succeed.
    /// </returns>
    public async Task<List<DeadLetterOutcome>?> RedriveAsync(
        IReadOnlyList<StoredDeadLetter> deadLetters,
        EventPatch? patch,
        bool allowPoison
    )
    {
        var built = Build(deadLetters, patch, allowPoison);
        if (await producer.ProduceAsync(built.Select(b => b.Record).OfType<RedriveRecord>()) is not { } deliveries)
            return null;
        if (deliveries.Any(d => d.IsTransient) && deliveries.All(d => d.Error is not null))
            return null;
        var sent = built.Where(b => b.Record is not null).Select(b => b.DeadLetter).Zip(deliveries);
        await pending.AddAsync(producer.Topic, [.. sent.Where(s => s.Second.Error is null)]);
        var remapped = await RemapAsync(built, isDryRun: false, CancellationToken.None);
        var (outcomes, next) = (new List<DeadLetterOutcome>(), 0);
        foreach (var (deadLetter, _, rejection) in built)
            if (remapped.TryGetValue(deadLetter.Position, out var outcome))
                outcomes.Add(outcome);
            else if (rejection is not null)
                outcomes.Add(DeadLetterOutcome.Rejected(deadLetter, rejection));
            else if (next == deliveries.Count)
                break;
            else if (deliveries[next++].Error is { } error)
                outcomes.Add(DeadLetterOutcome.Rejected(deadLetter, $"Kafka did not accept the record: {error}"));
            else
                outcomes.Add(DeadLetterOutcome.Of(deadLetter, DeadLetterOutcome.Produced));
        return outcomes;
    }

    /// <summary>The dry run of <see cref="RedriveAsync"/>.</summary>
    public async Task<List<DeadLetterOutcome>> PredictAsync(
        IReadOnlyList<StoredDeadLetter> deadLetters,
        EventPatch? patch,
        bool allowPoison,
        CancellationToken cancellationToken
    )
    {
        var forecast = new RedriveForecast(
            [.. (await rules.ReadAsync(cancellationToken)).Events.Select(r => r.Rule)],
            conflicts
        );
        var outcomes = new List<DeadLetterOutcome>();
        var built = Build(deadLetters, patch, allowPoison);
        var remapped = await RemapAsync(built, isDryRun: true, cancellationToken);
        foreach (var (deadLetter, record, rejection) in built)
            outcomes.Add(
                record is null
                    ? remapped.GetValueOrDefault(deadLetter.Position)
                        ?? DeadLetterOutcome.Rejected(deadLetter, rejection!)
                    : await forecast.PredictAsync(deadLetter, record, cancellationToken)
            );
        return outcomes;
    }

    /// <summary>Handles the dead letters that have neither a record nor a rejection, because they must be mapped first.</summary>
    async Task<Dictionary<DeadLetterPosition, DeadLetterOutcome>> RemapAsync(
        List<(StoredDeadLetter DeadLetter, RedriveRecord? Record, string? Rejection)> built,
        bool isDryRun,
        CancellationToken cancellationToken
    ) =>
        built.FindAll(b => b is { Record: null, Rejection: null }).ConvertAll(b => b.DeadLetter) is [_, ..] unmapped
            ? unmapped
                .Select(d => d.Position)
                .Zip(await mapped.RedriveAsync(unmapped, isDryRun, cancellationToken))
                .ToDictionary()
            : [];

    List<(StoredDeadLetter DeadLetter, RedriveRecord? Record, string? Rejection)> Build(
        IReadOnlyList<StoredDeadLetter> deadLetters,
        EventPatch? patch,
        bool allowPoison
    )
    {
        var builder = new RedriveRecordBuilder(producer.Topic, patch, allowPoison);
        return
        [
            .. deadLetters.Select(deadLetter =>
            {
                var rejection = builder.TryBuild(deadLetter, out var record);
                return (deadLetter, record, rejection);
            }),
        ];
    }
}
