namespace Pipeline.Sinks.Postgres;

/// <summary>
/// SQL for leasing a row to one process, with the columns <c>owner</c> and <c>lease_until</c>. All times are
/// PostgreSQL's, so the processes' clocks don't matter. Arguments are SQL expressions such as <c>$2</c>.
/// <see cref="LeaseRenewer{TKey}"/> keeps leases alive.
/// </summary>
static class Lease
{
    /// <summary>SET clauses that free the row at once.</summary>
    public const string Release = "owner = NULL, lease_until = NULL";

    /// <summary>The condition that the row has no lease, or that its lease has expired.</summary>
    public const string IsExpired = "(lease_until IS NULL OR lease_until <= clock_timestamp())";

    static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns an expression for the expiry time of a lease that starts now.</summary>
    public static string ExpiresAt(string duration) => $"clock_timestamp() + {duration}";

    public static string Acquire(string owner, string duration) => $"owner = {owner}, {Renew(duration)}";

    public static string Renew(string duration) => $"lease_until = {ExpiresAt(duration)}";

    /// <summary>Returns SET clauses that clear the owner now, but block a new lease until after the delay.</summary>
    public static string ReleaseAfter(string delay) => Acquire("NULL", delay);

    /// <summary>Returns a SET clause that starts a lease. This kind of lease has no owner and isn't renewed.</summary>
    public static string Start(string column) => $"{column} = clock_timestamp()";

    /// <summary>Returns the condition that a lease from <see cref="Start"/> has expired.</summary>
    public static string IsExpiredSince(string column, string duration) => $"{column} < clock_timestamp() - {duration}";

    /// <summary>Releases a lease after a failure or at shutdown. If the release fails, the lease expires.</summary>
    public static async Task TryReleaseAsync(Func<CancellationToken, Task> release, TimeProvider clock)
    {
        using var timeout = new CancellationTokenSource(ReleaseTimeout, clock);
        try
        {
            await release(timeout.Token);
        }
        catch (Exception)
        {
            // The caller reports the original failure.
        }
    }
}
