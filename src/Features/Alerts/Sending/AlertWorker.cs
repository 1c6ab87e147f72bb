using Pipeline.Hosting.Workers;
using Pipeline.Operations.Advisor;
using Pipeline.Operations.Health;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Features.Alerts.Sending;

/// <summary>
/// Sends all current findings in each snapshot interval, and at once when the alert of a schedule starts or ends. An
/// alert also resolves when no process sends it anymore. Every processor may run this, because they all derive the same
/// labels from the database.
/// </summary>
sealed class AlertWorker(
    NpgsqlDataSource database,
    AdvisorOptions options,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<AlertWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    /// <summary>
    /// After PostgreSQL was unavailable this long, schedules look removed until their processors reconnect.
    /// </summary>
    static readonly TimeSpan OutageMin = TimeSpan.FromSeconds(45),
        ReconnectTime = TimeSpan.FromSeconds(30);

    readonly AdviceReader _advice = new(database, options);
    readonly ScheduleAlerts _schedules = new(new ScheduleStates(database), options);
    readonly List<Uri> _urls = AdvisorOptions.ParseUrls(options.AlertmanagerUrl) ?? [];

    /// <summary>The alerts of schedules that were last sent.</summary>
    List<Alert> _sent = [];
    DateTimeOffset? _readAt,
        _recoveredAt,
        _sentAt;
    string? _error;

    public AlertDelivery Delivery => new(_urls.Count > 0, options.AlertOnUsers, _error);

    protected override TimeSpan Interval => TimeSpan.FromSeconds(Math.Min(5, options.SnapshotInterval.TotalSeconds));

    protected override string FailureMessage =>
        $"Alerts could not be sent to {AdvisorOptions.Section}:{nameof(options.AlertmanagerUrl)} and will be retried.";

    /// <summary>How long a bottleneck must last, and how long an alert survives failed or missed runs.</summary>
    TimeSpan Delay => 5 * options.SnapshotInterval;

    protected override Task PrepareAsync(CancellationToken cancellationToken) =>
        _urls.Count == 0
            ? Task.Delay(Timeout.InfiniteTimeSpan, Clock, cancellationToken)
            : schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var current = await _schedules.ReadAsync(Clock.GetUtcNow(), cancellationToken);
        var now = Clock.GetUtcNow();
        (_recoveredAt, _readAt) = (now - _readAt > OutageMin ? now : _recoveredAt, now);
        if (now - _recoveredAt < ReconnectTime)
            current = _sent;
        var ended = _sent.ExceptBy(current.Select(alert => alert.Identity), alert => alert.Identity).ToList();
        if (ended is [] && current.Count == _sent.Count && now - _sentAt < options.SnapshotInterval - (Interval / 2))
            return;

        var advice = await _advice.ReadAsync(null, cancellationToken);
        var earlier = advice.Bottleneck is null ? null : await _advice.ReadAsync(advice.At - Delay, cancellationToken);
        List<Alert> alerts = [.. AdviceAlerts.Of(advice, wasLimited: earlier?.Bottleneck is not null), .. current];
        var errors = await Task.WhenAll(_urls.Select(url => TryPostAsync(url, alerts, ended, now, cancellationToken)));
        _error = errors.Any(error => error is not null) ? string.Join("; ", errors.OfType<string>()) : null;
        (_sent, _sentAt) = (current, _error is null ? now : null);
        if (_error is not null)
            throw new HttpRequestException(_error);
    }

    /// <returns>The error with the Alertmanager's address, or null after a success.</returns>
    async Task<string?> TryPostAsync(
        Uri url,
        List<Alert> alerts,
        List<Alert> ended,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        using var alertmanager = new AlertmanagerClient(url);
        try
        {
            if (ended.Count > 0)
                await alertmanager.PostAsync(ended, now, now, cancellationToken);
            // An empty list is sent too, so that a wrong URL is logged before an alert depends on it.
            await alertmanager.PostAsync(alerts, now, now + Delay, cancellationToken);
            return null;
        }
        catch (Exception e) when (e is HttpRequestException or { InnerException: TimeoutException })
        {
            return $"{url.Authority}: {e.Message}";
        }
    }
}
