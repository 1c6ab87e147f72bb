using Npgsql;
using Pipeline.Analysis.Transforms;
using Pipeline.Features.Transforms;
using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Ingest.Transforms;

sealed record TrialRequest(string Transform, string Tenant, int Limit);

/// <param name="IsTruncated">Whether records were left out, because of the limit, their size or a slow function.</param>
/// <param name="Output">The end of what the function printed.</param>
sealed record TrialResponse(IReadOnlyList<TrialRecord> Records, bool IsTruncated, string? Output);

/// <param name="Source">Its line in the body, its partition and offset, or the stored event's id.</param>
/// <param name="Input">The record as text.</param>
/// <param name="Outcome">mapped, left_out, changed, unchanged, dropped or failed.</param>
/// <param name="Events">The JSON of each resulting event, after the privacy rules.</param>
/// <param name="ChangedFields">For a stored event, the fields that the function changes.</param>
sealed record TrialRecord(
    string Source,
    string Input,
    string Outcome,
    IReadOnlyList<string> Events,
    IReadOnlyList<string> ChangedFields,
    TransformError? Error
);

/// <summary>Shows what a mapping or a repair would do, with the same code.</summary>
sealed class Trial(
    NpgsqlDataSource database,
    RemoteTransforms transforms,
    MappedRecordReader kafka,
    PrivacyRules privacy,
    TombstoneReader erasureReader,
    TimeProvider clock
)
{
    const string Latest = $"""
        SELECT e.* FROM pipeline.offsets o, LATERAL (SELECT {RepairRow.Columns} FROM pipeline.events e
            WHERE e.log_id = o.log_id AND {RepairRow.IsCovered} ORDER BY "offset" DESC LIMIT $4) AS e
        ORDER BY e.logged_at DESC, e."offset" DESC LIMIT $4
        """;

    const string ById = $"""
        SELECT {RepairRow.Columns} FROM pipeline.event_ledger l JOIN pipeline.events e USING (log_id, "offset", logged_at)
        WHERE l.event_id = $4 AND l.tenant = $3 AND {RepairRow.IsCovered}
        """;

    public async Task<TrialResponse> MapFileAsync(
        TrialRequest request,
        ReadOnlyMemory<byte> file,
        CancellationToken cancellationToken
    )
    {
        var records = JsonRecords
            .Split(file)
            .Take(request.Limit + 1)
            .Select(r => new ForeignRecord(new("file", 0, r.Line, 0), null, r.Text.ToArray(), []));
        return await MapAsync(request, "", [.. records], p => $"line {p.Offset}", cancellationToken);
    }

    public async Task<TrialResponse> MapTopicAsync(
        TrialRequest request,
        string topic,
        CancellationToken cancellationToken
    ) =>
        await MapAsync(
            request,
            topic,
            await kafka.ReadLatestAsync(topic, request.Limit),
            p => $"{topic}/{p.Partition}/{p.Offset}",
            cancellationToken
        );

    async Task<TrialResponse> MapAsync(
        TrialRequest request,
        string topic,
        List<ForeignRecord> records,
        Func<MappedRecord, string> describe,
        CancellationToken cancellationToken
    )
    {
        var now = clock.GetUtcNow();
        var inputs = records.Take(request.Limit).Select(r => r.ToInput(now)).ToList();
        var (results, output) = await transforms.RunAsync(request.Transform, inputs, request.Tenant, cancellationToken);
        var erasures = new Tombstones();
        await erasureReader.RefreshAsync(erasures, cancellationToken);
        var mapper = new EventMapper(topic, request.Tenant, privacy, erasures, now);
        List<TrialRecord> tried = [];
        foreach (var (record, input, result) in records.Zip(inputs, results))
        {
            List<MappedEvent> events = [];
            var error = mapper.Map(record.Position, result, events)?.Error;
            var outcome =
                error is not null ? "failed"
                : events.Count > 0 ? "mapped"
                : "left_out";
            tried.Add(
                new(
                    describe(record.Position),
                    Text(input.Record),
                    outcome,
                    events.ConvertAll(e => Text(e.Value)),
                    [],
                    error
                )
            );
        }
        return new(tried, tried.Count < records.Count, output);
    }

    public async Task<TrialResponse> RepairAsync(
        TrialRequest request,
        DateTime from,
        DateTime to,
        Guid? eventId,
        CancellationToken cancellationToken
    )
    {
        List<RepairRow> rows = [];
        await using (
            var select = database.Command(
                eventId is null ? Latest : ById,
                from,
                to,
                request.Tenant,
                (object?)eventId ?? request.Limit
            )
        )
        await using (var reader = await select.ExecuteReaderAsync(cancellationToken))
            while (await reader.ReadAsync(cancellationToken))
                rows.Insert(0, RepairRow.Read(reader));
        var inputs = rows.ConvertAll(row => row.ToInput(withMeta: true));
        var (results, output) = await transforms.RunAsync(request.Transform, inputs, request.Tenant, cancellationToken);
        List<TrialRecord> tried = [];
        foreach (var (row, input, result) in rows.Zip(inputs, results))
        {
            var change = new EventRepairer(privacy).Compare(row, input, result, out var error);
            var outcome =
                error is not null ? "failed"
                : change is null ? "unchanged"
                : change.Value is null ? "dropped"
                : "changed";
            tried.Add(
                new(
                    $"{row.EventId}",
                    Text(input.Record),
                    outcome,
                    change?.Value is { } value ? [Text(value)] : [],
                    change?.Fields ?? [],
                    error
                )
            );
        }
        return new(tried, tried.Count < rows.Count, output);
    }

    static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
