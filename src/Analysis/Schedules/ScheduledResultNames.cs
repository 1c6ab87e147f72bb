using System.Buffers;
using System.Runtime.InteropServices;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Schedules;

/// <summary>
/// Adds the schedule, project, user, group and metric to the results of scheduled jobs. They come from PostgreSQL, because
/// anyone who can produce a request could claim them there.
/// </summary>
sealed class ScheduledResultNames(
    NpgsqlDataSource database,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres
)
{
    const string Sql = """
        SELECT tenant, request_id, json_strip_nulls(json_build_object(
            'schedule', schedule, 'due_at', to_char(due_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"'),
            'project_id', project_id, 'user_id', user_id, 'metric', metric, 'bucket', bucket,
            'group', group_label, 'is_complete', is_complete))::text
        FROM control.scheduled_runs JOIN unnest($1, $2) AS g(tenant, request_id) USING (tenant, request_id)
        """;

    /// <returns>A JSON object for each job that a schedule submitted. Other jobs cause no query.</returns>
    public async Task<Dictionary<JobKey, string>> ReadAsync(
        IEnumerable<JobKey> jobs,
        CancellationToken cancellationToken
    )
    {
        var scheduled = jobs.Where(j => j.RequestId.StartsWith(Topics.ScheduledRequests, StringComparison.Ordinal))
            // Schedules create only ASCII ids, and PostgreSQL may reject other text.
            .Where(j => Ascii.IsValid(j.RequestId))
            .ToHashSet();
        if (scheduled.Count == 0)
            return [];
        var rows = await postgres.RunAsync(
            token => database.CommandFor(scheduled, Sql).ToListAsync<(string Tenant, string Id, string Names)>(token),
            cancellationToken
        );
        return rows.ToDictionary(r => new JobKey(r.Tenant, r.Id), r => r.Names);
    }

    /// <summary>Returns the record of the results topic with the names added to its <c>metadata</c>.</summary>
    public static byte[] AddTo(byte[] record, string names)
    {
        var root = JsonElement.Parse(record, new JsonDocumentOptions { MaxDepth = int.MaxValue });
        IEnumerable<JsonProperty> metadata = root.TryGetProperty("metadata", out var old) ? old.EnumerateObject() : [];
        var buffer = new ArrayBufferWriter<byte>(record.Length + names.Length);
        using var json = new Utf8JsonWriter(buffer);
        json.WriteStartObject();
        Copy(root.EnumerateObject().Where(p => p.Name != "metadata"));
        json.WriteStartObject("metadata");
        Copy(metadata.UnionBy(JsonElement.Parse(names).EnumerateObject(), p => p.Name));
        json.WriteEndObject();
        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenSpan.ToArray();

        void Copy(IEnumerable<JsonProperty> properties)
        {
            foreach (var property in properties)
            {
                json.WritePropertyName(property.Name);
                json.WriteRawValue(JsonMarshal.GetRawUtf8Value(property.Value), skipInputValidation: true);
            }
        }
    }
}
