using Npgsql;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Processors.Servers;

/// <summary>Checks the settings that <see cref="SessionSettings"/> can't set.</summary>
static class PostgresSettingChecks
{
    const string Corruption = "a power failure can corrupt the database",
        Bloat = "tables grow and queries slow down";

    static readonly Check[] Checks =
    [
        new(
            "server_encoding",
            "UTF8",
            "events and jobs with characters that it lacks become dead letters",
            Fix: "create a database with ENCODING 'UTF8', move the data with pipeline backup and restore, and redrive the dead letters"
        ),
        new("session_replication_role", "origin", "deleted replays can leave rows behind"),
        new("fsync", "on", Corruption, IsNote: true),
        new("full_page_writes", "on", Corruption, IsNote: true),
        new("autovacuum", "on", Bloat, IsNote: true),
        new("track_counts", "on", Bloat, IsNote: true),
        new("temp_file_limit", "-1", "large exports, replays and migrations can fail", IsNote: true),
    ];

    public static async Task<IReadOnlyList<SettingProblem>> RunAsync(
        NpgsqlConnection connection,
        CancellationToken cancellationToken
    )
    {
        var rows = await connection
            .Command(
                "SELECT name, current_setting(name) FROM pg_settings WHERE name = ANY ($1)",
                Checks.Select(c => c.Name).ToList()
            )
            .ToListAsync<(string Name, string Value)>(cancellationToken);
        List<SettingProblem> problems =
        [
            .. from check in Checks
            join row in rows on check.Name equals row.Name
            where row.Value != check.Expected
            select new SettingProblem(
                $"{check.Name} is {row.Value}, so {check.Effect}",
                check.Fix ?? $"set {check.Name} = {check.Expected}",
                check.IsNote
            ),
        ];
        var hasTemporaryTables = await connection
            .Command("SELECT has_database_privilege(current_database(), 'TEMPORARY')")
            .SingleAsync<bool>(cancellationToken);
        if (!hasTemporaryTables)
            problems.Add(
                new(
                    "the user may not create temporary tables, so events wait in Kafka",
                    $"run GRANT TEMPORARY ON DATABASE \"{connection.Database}\" TO \"{connection.UserName}\""
                )
            );
        return problems;
    }

    sealed record Check(string Name, string Expected, string Effect, bool IsNote = false, string? Fix = null);
}
