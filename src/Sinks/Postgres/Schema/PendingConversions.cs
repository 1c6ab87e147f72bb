using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks.Postgres.Schema;

/// <summary>Converts stored data in a way that a migration's SQL can't.</summary>
interface IConversion : IDataStep
{
    /// <summary>The name under which a migration requests it in <c>control.conversions</c>.</summary>
    string Name { get; }

    /// <param name="session">In a transaction whose search path is <paramref name="schema"/>.</param>
    Task RunAsync(NpgsqlConnection session, string schema, CancellationToken cancellationToken);
}

/// <summary>
/// Runs the conversions that migrations have requested. Each commits with the removal of its request, so it runs once,
/// and the next start repeats one that was interrupted. Other hosts wait for it.
/// </summary>
static class PendingConversions
{
    /// <summary>A request outlives its revision if the replay was discarded, or left out of a backup.</summary>
    const string TakeNext = """
        DELETE FROM control.conversions WHERE (name, schema) = (TABLE control.conversions ORDER BY 1, 2 LIMIT 1)
        RETURNING name, schema, to_regnamespace(schema) IS NOT NULL AS has_schema
        """;

    sealed record Request(string Name, string Schema, bool HasSchema);

    /// <returns>What was converted, such as <c>rev_1/review_buckets</c>.</returns>
    public static async Task<List<string>> RunAsync(
        NpgsqlDataSource database,
        DataCatalog catalog,
        CancellationToken cancellationToken
    )
    {
        List<string> converted = [];
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        while (true)
        {
            await using var transaction = await session.BeginTransactionAsync(cancellationToken);
            await Migrations.LockAsync(session, cancellationToken);
            if (await session.Command(TakeNext).FirstOrDefaultAsync<Request>(cancellationToken) is not { } request)
                return converted;
            if (request.HasSchema)
            {
                await session
                    .Command($"SET LOCAL search_path = {request.Schema}, pg_catalog")
                    .RunAsync(cancellationToken);
                var conversion = catalog.Steps<IConversion>().Single(c => c.Name == request.Name);
                await conversion.RunAsync(session, request.Schema, cancellationToken);
                converted.Add($"{request.Schema}/{request.Name}");
            }
            await transaction.CommitAsync(cancellationToken);
        }
    }
}
