using Pipeline.Hosting.Workers;

namespace Pipeline.Hosting.Access;

/// <summary>Writes failed logins to the audit log, once a minute and when the host stops.</summary>
sealed class LoginWatch(KeySource source, FailedLogins logins, TimeProvider clock, ILogger<LoginWatch> log)
    : BackgroundService,
        IUpkeep
{
    static readonly TimeSpan Interval = TimeSpan.FromMinutes(1),
        ShutdownTimeout = TimeSpan.FromSeconds(2);

    bool _isFailing;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        const string Failure = "Failed logins could not be written to the audit log.";
        await new PeriodicLoop(Interval, Failure, _ => FlushAsync(Interval), clock, log).RunAsync(stoppingToken);
        await FlushAsync(ShutdownTimeout);
    }

    async Task FlushAsync(TimeSpan timeout)
    {
        using var deadline = new CancellationTokenSource(timeout, clock);
        await EnterAsync(deadline.Token);
    }

    /// <summary>Writes pending failed logins to the audit log. After an error, the rest stay pending.</summary>
    public async Task EnterAsync(CancellationToken stop)
    {
        var pending = new Queue<FailedLogin>(logins.Take());
        try
        {
            for (; pending.TryPeek(out var login); pending.Dequeue())
                await source.EnterFailure(login, stop);
            _isFailing = false;
        }
        catch (Exception e)
        {
            foreach (var login in pending)
                logins.Add(login);
            if (!_isFailing)
                log.LoginAuditFailed(e.Message);
            _isFailing = true;
        }
    }
}
