using Pipeline.Sinks.Postgres.AnnotationTasks;
using Pipeline.Sinks.Postgres.AnnotationTasks.Times;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Features.Conversions;

/// <summary>Recomputes the task times that releases up to 0.2.0 stored without the reviewing time by bucket.</summary>
sealed class ReviewBuckets : IConversion
{
    const string SelectDays = """
        SELECT DISTINCT tenant, user_id, project_id, day FROM task_times
        WHERE reviewed_s > 0 AND reviewed_buckets IS NULL ORDER BY 1, 2, 3, 4
        """;

    public string Name => "review_buckets";

    public async Task RunAsync(NpgsqlConnection session, string schema, CancellationToken cancellationToken)
    {
        await Migrations.RunAsync(session, "LOCK TABLE offsets IN EXCLUSIVE MODE", cancellationToken);
        var days = await session
            .Command(SelectDays)
            .ToListAsync<(string Tenant, string User, string Project, DateTime Day)>(cancellationToken);
        foreach (var chunk in days.Chunk(TaskTimeCalculator.MaxDays))
            await TaskTimeRows.ReplaceAsync(
                session,
                [.. chunk.Select(d => new PersonDay(new(d.Tenant, d.User, d.Project), d.Day))],
                cancellationToken
            );
    }
}
