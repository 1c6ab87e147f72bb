using Pipeline.Operations.Backups;

namespace Pipeline.Features.Pay;

/// <summary>Records each restore with the closings that it discards, so that no month is paid twice.</summary>
sealed class PayRestore : IRestoreStep
{
    /// <summary>Closings run one at a time, so the time identifies one, even if its month was closed twice.</summary>
    const string Sql = """
        SELECT tenant, to_char(month, 'YYYY-MM') AS month, closed_at, coalesce(sum(amount), 0) AS total, currency
        FROM control.pay_months JOIN control.pay_currencies USING (tenant)
            LEFT JOIN control.pay_lines USING (tenant, month)
        WHERE closed_at <> ALL ($1::text[]::timestamptz[]) GROUP BY 1, 2, 3, 5 ORDER BY 1, 2
        """;

    /// <summary>Pay statements warn about the restores in this table.</summary>
    const string RecordRestore =
        "INSERT INTO control.restores (restored_at, discarded_closings) VALUES (now(), $1::jsonb)";

    static readonly JsonSerializerOptions SnakeCase = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    public async Task<RestorePlan> PlanAsync(
        NpgsqlConnection? replaced,
        PostgresTools tools,
        string file,
        CancellationToken cancellationToken
    )
    {
        var discarded = replaced is null ? [] : await FindAsync(replaced, tools, file, cancellationToken);
        var json = JsonSerializer.Serialize(discarded, SnakeCase);
        return new(discarded.Select(Describe), session =>
            session.Command(RecordRestore, json).RunAsync(cancellationToken)
        );
    }

    static string Describe(DiscardedClosing closing) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"the restore discards the closing of {closing.Month} for the tenant {closing.Tenant}, made on "
                + $"{closing.ClosedAt:yyyy-MM-dd} at a total of {closing.Total} {closing.Currency}. Tell the team's lead."
        );

    /// <returns>Nothing if the database is empty or damaged, which must not prevent its restore.</returns>
    static async Task<List<DiscardedClosing>> FindAsync(
        NpgsqlConnection session,
        PostgresTools tools,
        string file,
        CancellationToken cancellationToken
    )
    {
        var script = await tools.RunAsync(
            "pg_restore",
            ["--data-only", "--schema=control", "--table=pay_months", "--file=-", file],
            cancellationToken
        );
        // Only the rows of the COPY statement have tabs, and closed_at is their third column.
        var kept = script
            .Split('\n')
            .Select(line => line.Split('\t'))
            .Where(row => row.Length > 2)
            .Select(row => row[2]);
        try
        {
            return await session.Command(Sql, [kept.ToArray()]).ToListAsync<DiscardedClosing>(cancellationToken);
        }
        catch (PostgresException)
        {
            return [];
        }
    }

    /// <summary>The closing of a month's pay that is in the database, but not in the backup that replaces it.</summary>
    /// <param name="Month">Such as 2026-11.</param>
    sealed record DiscardedClosing(string Tenant, string Month, DateTime ClosedAt, decimal Total, string Currency);
}
