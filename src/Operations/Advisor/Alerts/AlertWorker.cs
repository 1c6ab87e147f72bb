using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Operations.Advisor.Alerts;

/// <summary>
/// Sends all current findings in each interval. An alert resolves when no process sends it anymore. Every processor
/// may run this, because they all derive the same labels from the database.
/// </summary>
sealed class AlertWorker(
    NpgsqlDataSource database,
    AdvisorOptions options,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<AlertWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    readonly AdviceReader _advice = new(database, options);
    readonly AnomalyAlerts _anomalies = new(database, options);
    readonly List<Uri> _urls = AlertmanagerClient.ParseUrls(options.AlertmanagerUrl) ?? [];

    protected override TimeSpan Interval => options.SnapshotInterval;

    protected override string FailureMessage =>
        $"Alerts could not be sent to {AdvisorOptions.Section}:{nameof(options.AlertmanagerUrl)} and will be retried.";

    /// <summary>How long a bottleneck must last, and how long an alert survives failed or missed runs.</summary>
    TimeSpan Delay => 5 * Interval;

    protected override Task PrepareAsync(CancellationToken cancellationToken) =>
        _urls.Count == 0
            ? Task.Delay(Timeout.InfiniteTimeSpan, Clock, cancellationToken)
            : schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var advice = await _advice.ReadAsync(null, cancellationToken);
        var earlier = advice.Bottleneck is null ? null : await _advice.ReadAsync(advice.At - Delay, cancellationToken);
        var anomalies = await _anomalies.ReadAsync(cancellationToken);
        List<Alert> alerts = [.. AdviceAlerts.Of(advice, wasLimited: earlier?.Bottleneck is not null), .. anomalies];
        var now = Clock.GetUtcNow();
        // An empty list is sent too, so that a wrong URL is logged before an alert depends on it.
        var errors = await Task.WhenAll(_urls.Select(url => TryPostAsync(url, alerts, now, cancellationToken)));
        if (errors.Any(error => error is not null))
            throw new HttpRequestException(string.Join("; ", errors.OfType<string>()));
    }

    /// <returns>The error with the Alertmanager's address, or null after a success.</returns>
    async Task<string?> TryPostAsync(
        Uri url,
        List<Alert> alerts,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        using var alertmanager = new AlertmanagerClient(url);
        try
        {
            await alertmanager.PostAsync(alerts, now, now + Delay, cancellationToken);
            return null;
        }
        catch (Exception e) when (e is HttpRequestException or { InnerException: TimeoutException })
        {
            return $"{url.Authority}: {e.Message}";
        }
    }
}
