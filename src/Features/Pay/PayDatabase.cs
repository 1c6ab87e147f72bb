using System.Data;
using Pipeline.Features.Pay.Pricing;

namespace Pipeline.Features.Pay;

/// <summary>One snapshot of a tenant's work and pay. Disposing it discards uncommitted changes.</summary>
sealed record PayTransaction(NpgsqlConnection Session, NpgsqlTransaction Transaction, string Tenant, PayTerms Terms)
    : IAsyncDisposable
{
    /// <param name="sql">$1 is the tenant, and the values follow.</param>
    public NpgsqlCommand Command(string sql, params object?[] values) =>
        Session.Command(sql, [Tenant, .. values.Select(value => value ?? DBNull.Value)]);

    public Task CommitAsync(CancellationToken cancellationToken) => Transaction.CommitAsync(cancellationToken);

    public ValueTask DisposeAsync() => Session.DisposeAsync();
}

/// <summary>Starts the transactions in which pay is read and changed.</summary>
/// <remarks>
/// The locks are table locks, because LOCK waits before the snapshot is taken. A query that waits for an advisory lock
/// has its snapshot already, and would miss the changes of the previous holder.
/// </remarks>
sealed class PayDatabase(NpgsqlDataSource database)
{
    /// <summary>Views ignore snapshots, so a replay must not be promoted during the transaction.</summary>
    const string KeepRevision = "LOCK TABLE pipeline.activity IN ACCESS SHARE MODE; SET LOCAL jit = off";

    const string ExcludeWriters = "LOCK TABLE control.pay_months IN SHARE ROW EXCLUSIVE MODE";

    public Task<PayTransaction> BeginReadAsync(string tenant, CancellationToken cancellationToken) =>
        BeginAsync(tenant, KeepRevision, cancellationToken);

    /// <summary>Changes run one at a time. They block neither readers nor the processors.</summary>
    public Task<PayTransaction> BeginChangeAsync(string tenant, CancellationToken cancellationToken) =>
        BeginAsync(tenant, $"{ExcludeWriters}; {KeepRevision}", cancellationToken);

    public async Task<PayTerms> ReadTermsAsync(string tenant, CancellationToken cancellationToken)
    {
        await using var pay = await BeginReadAsync(tenant, cancellationToken);
        return pay.Terms;
    }

    /// <returns>False also while PostgreSQL is unavailable, because signing in must keep working.</returns>
    public async Task<bool> IsInUseAsync(string tenant, CancellationToken cancellationToken)
    {
        try
        {
            return await database
                .Command("SELECT EXISTS (SELECT FROM control.pay_currencies WHERE tenant = $1)", tenant)
                .SingleAsync<bool>(cancellationToken)
                .WaitAsync(TimeSpan.FromSeconds(3), cancellationToken);
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            return false;
        }
    }

    async Task<PayTransaction> BeginAsync(string tenant, string locks, CancellationToken cancellationToken)
    {
        var session = await database.OpenConnectionAsync(cancellationToken);
        try
        {
            var transaction = await session.BeginTransactionAsync(IsolationLevel.RepeatableRead, cancellationToken);
            await session.Command(locks).RunAsync(cancellationToken);
            return new(session, transaction, tenant, await PayTerms.ReadAsync(session, tenant, cancellationToken));
        }
        catch
        {
            await session.DisposeAsync();
            throw;
        }
    }
}
