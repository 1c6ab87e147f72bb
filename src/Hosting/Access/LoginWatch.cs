using Pipeline.Hosting.Workers;

namespace Pipeline.Hosting.Access;

/// <summary>Writes failed logins to the audit log, once a minute and when the host stops.</summary>
sealed class LoginWatch(KeySource source, FailedLogins logins, TimeProvider clock, ILogger<LoginWatch> log)
    : PeriodicWorker(clock, log),
        IUpkeep
{
    static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(2);

    bool _isFailing;

    protected override TimeSpan Interval => TimeSpan.FromMinutes(1);

    protected override string FailureMessage => "Failed logins could not be written to the audit log.";

    protected override Task RunOnceAsync(CancellationToken cancellationToken) => FlushAsync(Interval);

    protected override Task FinishAsync() => FlushAsync(ShutdownTimeout);

    async Task FlushAsync(TimeSpan timeout)
    {
        using var deadline = new CancellationTokenSource(timeout, Clock);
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
                Logger.LoginAuditFailed(e.Message);
            _isFailing = true;
        }
    }
}
