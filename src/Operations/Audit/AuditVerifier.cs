using System.Data;

namespace Pipeline.Operations.Audit;

/// <summary>The id and chain value of the last entry. A later verification uses it to detect a truncated log.</summary>
sealed record AuditHead(long Number, string Chain)
{
    /// <returns>Null if the text is not in the format of <see cref="ToString"/>.</returns>
    public static AuditHead? Parse(string text) =>
        text.Split(':') is [var number, var chain]
        && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
        && chain.Length == 2 * ChainValidator.Seed.Length
        && chain.All(char.IsAsciiHexDigit)
            ? new AuditHead(id, chain.ToLowerInvariant())
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Number}:{Chain}");
}

/// <param name="Unchained">The number of entries from before a key was set, which are not protected.</param>
/// <param name="Head">The last chained entry, if any.</param>
/// <param name="Fault">The first sign of tampering, if any.</param>
sealed record AuditReport(long Entries, long Unchained, DateTime? From, DateTime? To, AuditHead? Head, string? Fault);

/// <summary>Checks the whole audit log against its hash chain.</summary>
sealed class AuditVerifier(NpgsqlDataSource database, AuditKeys keys)
{
    const int PageSize = 1_000;

    const string NoChain =
        "No entry is signed. Either nothing was recorded since the key was set, or the signatures were removed.";

    /// <param name="head">An entry that must still exist, or null.</param>
    public async Task<AuditReport> RunAsync(AuditHead? head, CancellationToken cancellationToken)
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        // Read one snapshot, because hosts keep appending and removing entries.
        await using var transaction = await session.BeginTransactionAsync(
            IsolationLevel.RepeatableRead,
            cancellationToken
        );
        var removal = await AuditRow.LastRemovalAsync(session, cancellationToken);
        var validator = new ChainValidator(keys, removal);
        var report = new AuditReport(0, 0, null, null, null, null);
        var hasHead = head is null || (removal?.About == head.Number && removal.Body == head.Chain);
        var after = long.MinValue;
        while (await AuditRow.ReadAsync(session, after, PageSize, cancellationToken) is { Count: > 0 } page)
        {
            foreach (var row in page)
            {
                var current = row.Chain is null ? null : new AuditHead(row.Id, Convert.ToHexStringLower(row.Chain));
                hasHead |= current is not null && current == head;
                report = new AuditReport(
                    report.Entries + 1,
                    report.Unchained + (current is null ? 1 : 0),
                    report.From ?? row.At,
                    row.At,
                    current ?? report.Head,
                    report.Fault ?? validator.Next(row)
                );
            }
            after = page[^1].Id;
        }
        return report with
        {
            Fault = report.Fault
                ?? (report is { Entries: > 0, Head: null } ? NoChain : null)
                ?? (hasHead ? null : DescribeMissing(head!, removal)),
        };
    }

    static string DescribeMissing(AuditHead head, AuditRow? removal) =>
        head.Number <= removal?.About
            ? $"Entry {head.Number} has expired. Compare with the head that a later verification printed."
            : $"Entry {head.Number} is missing or different. The log was truncated or recreated.";
}
