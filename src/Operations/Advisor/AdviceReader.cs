using Pipeline.Operations.Advisor.Rules;
using Pipeline.Operations.Advisor.Snapshots;
using Pipeline.Operations.Instances;

namespace Pipeline.Operations.Advisor;

/// <summary>Loads snapshots and applies the rules to them. The rules themselves do no I/O.</summary>
sealed class AdviceReader(NpgsqlDataSource database, AdvisorOptions options)
{
    readonly SnapshotStore _store = new(database, options);

    /// <summary>The advice for now, with an outage that the snapshots don't show yet.</summary>
    public async Task<Advice> ReadCurrentAsync(CancellationToken cancellationToken)
    {
        var advice = await ReadAsync(null, cancellationToken);
        var outage = Outages.Find(await new InstanceStore(database).ListAsync(cancellationToken));
        // For the same kind, the snapshots have more evidence.
        return outage is null || outage.Kind == advice.Bottleneck?.Kind
            ? advice
            : advice with
            {
                State = "limited",
                Summary = outage.Summary,
                Bottleneck = outage,
                Headroom = null,
            };
    }

    /// <param name="at">Null for now.</param>
    public async Task<Advice> ReadAsync(DateTime? at, CancellationToken cancellationToken)
    {
        var history = await _store.ReadAsync(at, cancellationToken);
        var baseline = await _store.ReadBaselineAsync(cancellationToken);
        var previous = history.Version is { } version
            ? await _store.ReadPreviousVersionAsync(version, history.At, cancellationToken)
            : [];
        var diagnosis = Diagnosis.Of(history);
        var objectives = Objectives.Of(history.LastHour);
        return new Advice(
            history.At,
            diagnosis.State,
            diagnosis.Summary,
            diagnosis.Bottleneck,
            diagnosis.Headroom,
            Objectives.Score(objectives),
            objectives,
            baseline?.SavedAt,
            [.. Trends.Since(baseline, history), .. Trends.Since(previous, history)],
            Forecasts.Of(history, options.PostgresDiskBytes),
            await _store.ReadStepsAsync(history.At, cancellationToken)
        );
    }

    /// <returns>Null if there is nothing to save. An earlier baseline is then kept.</returns>
    public async Task<Baseline?> SaveBaselineAsync(CancellationToken cancellationToken)
    {
        var history = await _store.ReadAsync(null, cancellationToken);
        var baseline = new Baseline(
            history.At,
            Trends.CostsOf(history.LastWeek.Where(s => s.Version == history.Version))
        );
        if (baseline.Costs.Count == 0)
            return null;
        await _store.SaveAsync(baseline, cancellationToken);
        return baseline;
    }

    public Task<bool> DeleteBaselineAsync(CancellationToken cancellationToken) =>
        _store.DeleteBaselineAsync(cancellationToken);
}
