using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Sinks.DeadLetters;

/// <summary>
/// Escapes and truncates error text that PostgreSQL rejected, either for a character outside the database's encoding or
/// for a name that is too long to index. A record's key, value and header values are bytes, and never change.
/// </summary>
static class StorableText
{
    const int MaxNameLength = 512;

    /// <summary>Escapes NUL and non-ASCII characters. The result is valid in every PostgreSQL encoding.</summary>
    public static string Escape(string text) =>
        string.Concat(text.Select(c => c != '\0' && char.IsAscii(c) ? $"{c}" : $"\\u{(int)c:x4}"));

    public static string EscapeName(string name) => string.Concat(Escape(name).Take(MaxNameLength));

    public static JobError Escape(JobError error) => new(Escape(error.Code), Escape(error.Message), Escape(error.Path));

    /// <summary>
    /// Escapes every text field except the tenant. If that changes nothing, escapes the tenant. This is a last resort,
    /// because the tenant determines who may see the dead letter.
    /// </summary>
    /// <returns>A copy to store instead, or null if all texts are already escaped.</returns>
    public static DeadLetter? Escape(DeadLetter rejected)
    {
        var escaped = CopyEscaped(rejected, rejected.Tenant);
        if (!GetTextFields(escaped).SequenceEqual(GetTextFields(rejected)))
            return escaped;
        var tenant = EscapeName(rejected.Tenant);
        return tenant == rejected.Tenant ? null : CopyEscaped(rejected, tenant);
    }

    /// <summary>Rewrites a batch of one dead letter or one dropped event.</summary>
    /// <returns>False if nothing is left to rewrite.</returns>
    public static bool TryEscape(EventBatch batch)
    {
        if (batch.DeadLetters is [var deadLetter] && Escape(deadLetter) is { } escaped)
            batch.DeadLetters[0] = escaped;
        else if (batch.Dropped is [var dropped] && EscapeName(dropped.Tenant) != dropped.Tenant)
            batch.Dropped[0] = dropped with { Tenant = EscapeName(dropped.Tenant) };
        else
            return false;
        return true;
    }

    static string?[] GetTextFields(DeadLetter d) =>
        [d.Message ?? d.Fault.Detail, d.Fingerprint, d.Algorithm, d.AlgorithmVersion, .. d.Headers.Select(h => h.Key)];

    static DeadLetter CopyEscaped(DeadLetter d, string tenant) =>
        d with
        {
            Tenant = tenant,
            Message = Escape(d.Message ?? d.Fault.Detail),
            Fingerprint = EscapeName(d.Fingerprint),
            Algorithm = d.Algorithm is null ? null : EscapeName(d.Algorithm),
            AlgorithmVersion = d.AlgorithmVersion is null ? null : EscapeName(d.AlgorithmVersion),
            Headers = [.. d.Headers.Select(h => KeyValuePair.Create(Escape(h.Key), h.Value))],
        };
}
