using Pipeline.Operations.Keys;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Events;

/// <summary>
/// Compares the key ids in a batch's query parameter <c>other_keys</c> with the caller's tenant. A key doesn't show its
/// tenant, so the tracker needs this before it sends the events that it recorded with an earlier key.
/// </summary>
static class OtherKeys
{
    const int IdsMax = 20;

    /// <summary>Stands for events that were recorded without a key, and so belong to the default tenant.</summary>
    const string NoKey = "none";

    /// <summary>Batches are accepted while PostgreSQL is unavailable, so they must not wait long for it.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <returns>Null if there is nothing to compare, or the keys can't be read. The tracker then asks again.</returns>
    public static async ValueTask<string[]?> FindOfSameTenantAsync(HttpContext http, TimeProvider clock)
    {
        if (http.Request.Query["other_keys"].ToString() is not { Length: > 0 } text || http.Caller() == Caller.Anybody)
            return null;
        string[] ids = [.. text.Split(',').Take(IdsMax).Where(id => id.All(char.IsAsciiLetterOrDigit))];
        using var deadline = new CancellationTokenSource(Timeout, clock);
        try
        {
            var found = await http
                .RequestServices.GetRequiredService<KeyStore>()
                .FindOfTenantAsync(ids, http.Tenant(), deadline.Token)
                .WaitAsync(deadline.Token);
            return http.Tenant() == Topics.DefaultTenant && ids.Contains(NoKey) ? [.. found, NoKey] : found;
        }
        catch (Exception e) when (e is OperationCanceledException || StoreErrors.TryLog(e))
        {
            return null;
        }
    }
}
