namespace Pipeline.Features.Progress.AnnotationTasks;

/// <summary>Identifies the verdict on a submission.</summary>
sealed record VerdictKey(string ProjectId, string TaskId, DateTime JudgedAt, string? SubmissionId);

/// <summary>
/// Reads what reviewers wrote with their verdicts. The text comes from the stored event, which the ledger locates, so
/// erasure and retention have no second copy to remove.
/// </summary>
sealed class VerdictCommentReader(NpgsqlDataSource database)
{
    const int LengthMax = 2000;

    static readonly string[] Fields = ["comment", "reason"];

    static readonly string Sql = $"""
        SELECT k.n::int - 1, e.value
        FROM unnest($2::text[], $3::text[], $4::timestamptz[], $5::text[])
            WITH ORDINALITY AS k (project_id, task_id, at, submission_id, n)
        CROSS JOIN LATERAL (
            SELECT e.value FROM pipeline.task_steps s
            JOIN pipeline.event_ledger l USING (event_id, tenant)
            JOIN pipeline.events e ON (e.log_id, e."offset", e.logged_at) = (l.log_id, l."offset", l.logged_at)
            WHERE (s.task_id, s.project_id, s.tenant, s.occurred_at) = (k.task_id, k.project_id, $1, k.at)
                AND s.action IN ({(int)TaskAction.MarkValid}, {(int)TaskAction.MarkInvalid})
                AND (s.submission_id = k.submission_id) IS NOT FALSE
            ORDER BY s.submission_id IS DISTINCT FROM k.submission_id, s.event_id DESC LIMIT 1) AS e
        """;

    /// <returns>The comments of the verdicts that have one.</returns>
    public async Task<Dictionary<VerdictKey, string>> ReadAsync(
        string tenant,
        IEnumerable<VerdictKey?> verdicts,
        CancellationToken cancellationToken
    )
    {
        var keys = verdicts.OfType<VerdictKey>().ToList();
        var comments = new Dictionary<VerdictKey, string>();
        if (keys.Count == 0)
            return comments;
        var command = database.Command(
            Sql,
            tenant,
            keys.Select(key => key.ProjectId).ToArray(),
            keys.Select(key => key.TaskId).ToArray(),
            keys.Select(key => key.JudgedAt).ToArray(),
            keys.Select(key => key.SubmissionId).ToArray()
        );
        await foreach (var (index, value) in command.StreamAsync<(int, byte[])>(cancellationToken))
            if (CommentOf(value) is { } comment)
                comments[keys[index]] = comment;
        return comments;
    }

    internal static string? CommentOf(byte[] storedEvent)
    {
        try
        {
            using var document = JsonDocument.Parse(storedEvent);
            var data = document.RootElement.GetProperty("data");
            foreach (var field in Fields)
                if (
                    data.TryGetProperty(field, out var value)
                    && value.ValueKind == JsonValueKind.String
                    && value.GetString()!.Trim() is { Length: > 0 } text
                )
                    return text.Length <= LengthMax
                        ? text
                        : text[..(char.IsLowSurrogate(text[LengthMax]) ? LengthMax - 1 : LengthMax)] + "…";
            return null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            // Additional fields are stored unchecked, so they can hold text that isn't valid Unicode.
            return null;
        }
    }
}
