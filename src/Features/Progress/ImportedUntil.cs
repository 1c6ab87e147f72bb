namespace Pipeline.Features.Progress;

/// <summary>
/// Where the data of uploaded files ends. Nothing is known about later days, so they aren't days without work. See
/// "Imported work" in docs/team/progress.md.
/// </summary>
/// <param name="Sources">The time of the latest work in each source's files.</param>
/// <param name="Projects">The time of the latest work of each project in which that work came from a file.</param>
sealed record ImportedUntil(Dictionary<string, DateTime> Sources, Dictionary<string, DateTime> Projects)
{
    /// <summary>An entry made by hand says nothing about the other work of its day.</summary>
    public const string Manual = "manual";

    /// <summary>A source with a connector reports its work without an upload.</summary>
    const string SourcesSql = $"""
        SELECT source, max(last_at) FROM control.imports i
        WHERE tenant = $1 AND source <> '{Manual}' AND last_at IS NOT NULL
            AND NOT EXISTS (SELECT FROM control.undos u WHERE u.import_id = i.import_id AND u.state = 'done')
            AND NOT EXISTS (SELECT FROM control.connectors c WHERE (c.tenant, c.name) = (i.tenant, i.source))
        GROUP BY 1
        """;

    /// <summary>
    /// The latest work of each project, and whether a file of its source has that person and time. Raw events would tell
    /// for certain, but they have no index for this.
    /// </summary>
    const string LatestSql = $"""
        SELECT project_id, tool, last_at, EXISTS (
            SELECT FROM control.imports i WHERE i.tenant = $1 AND i.source = l.tool AND l.user_id = ANY (i.user_ids)
                AND l.last_at BETWEEN i.first_at - interval '1 second' AND i.last_at + interval '1 second')
        FROM (
            SELECT DISTINCT ON (m.project_id) m.project_id, m.user_id, a.tool, a.last_at
            FROM pipeline.members m CROSS JOIN LATERAL (
                SELECT tool, last_at FROM pipeline.activity
                WHERE (tenant, user_id, project_id) = (m.tenant, m.user_id, m.project_id) AND events > 0
                    AND tool <> '{Manual}'
                ORDER BY bucket DESC LIMIT 1) a
            WHERE m.tenant = $1 AND m.project_id = coalesce($2, m.project_id) ORDER BY m.project_id, a.last_at DESC) l
        """;

    /// <summary>The projects and tools whose latest work is in no file, although the tool has files.</summary>
    readonly HashSet<(string ProjectId, string Tool)> _live = [];

    /// <param name="projectId">Null for all projects.</param>
    public static async Task<ImportedUntil> ReadAsync(
        NpgsqlDataSource database,
        string tenant,
        string? projectId,
        CancellationToken cancellationToken
    )
    {
        var sources = await database.Command(SourcesSql, tenant).ToListAsync<(string, DateTime)>(cancellationToken);
        var until = new ImportedUntil(sources.ToDictionary(), []);
        if (sources is [])
            return until;
        var latest = database.Command(LatestSql, tenant, projectId);
        await foreach (
            var (project, tool, at, isInFile) in latest.StreamAsync<(string, string, DateTime, bool)>(cancellationToken)
        )
            if (!isInFile)
                until._live.Add((project, tool));
            else if (until.IsFromFile(project, tool, at))
                until.Projects[project] = at;
        return until;
    }

    /// <summary>False if the tool has sent work outside its files, as through a webhook.</summary>
    /// <param name="latest">The time of some of the tool's latest work.</param>
    public bool IsFromFile(string projectId, string tool, DateTime latest) =>
        !_live.Contains((projectId, tool)) && Sources.TryGetValue(tool, out var end) && latest <= end.AddSeconds(1);
}
