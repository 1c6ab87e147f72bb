using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Uploads.Held;

/// <param name="Counted">The number of rows that count now.</param>
/// <param name="Refusals">The first rows that were rejected instead, such as those whose day is full.</param>
sealed record CountedRows(int Counted, IReadOnlyList<ImportRejection> Refusals);

/// <summary>
/// Counts held rows. They get the events and the records that an import would have given them. The events belong to an
/// upload of their own, because an undo since the file's time of receipt may cover their ids. That upload is undone with
/// the file.
/// </summary>
sealed class HeldRowCounter(NpgsqlDataSource database, UploadRunner runner, ImportLock imports, IngestOptions options)
{
    const int UploadRowsMax = 10_000;

    /// <summary>
    /// Selects one item, or the doubtful rows of an upload. A producer's conflicts are counted only singly, because
    /// each is likely to pay twice.
    /// </summary>
    static readonly string Select = $"""
        SELECT uncounted_id, i.import_id, source, file, location, held
        FROM control.uncounted_work w JOIN control.imports i
            ON i.import_id = CASE WHEN uncounted_id = $2 THEN w.import_id ELSE $2 END
        WHERE w.tenant = $1 AND (uncounted_id = $2 OR $2 = ANY (found_in) AND w.reason <> '{HeldRows.Conflict.Code}')
            AND held IS NOT NULL AND closed_at IS NULL AND {UploadSql.Remains("i.import_id")}
            AND NOT {UploadSql.IsCorrected("uncounted_id")}
        ORDER BY from_at, length(location), location LIMIT {UploadRowsMax}
        """;

    static readonly string SelectStored = $"""
        SELECT row_id, digest FROM control.upload_rows r
        WHERE row_id = ANY ($2) AND tenant = $1 AND ({UploadSql.Counts("r")} OR {UploadSql.IsCorrected("row_id")})
        """;

    sealed record Item(Guid UncountedId, Guid ImportId, string Source, string? File, string Location, string Held);

    /// <param name="id">The id of one item, or that of an upload for all its items.</param>
    public Task<(CountedRows Result, Problem? Problem)> CountAsync(
        Caller caller,
        Guid id,
        CancellationToken cancellationToken
    ) => imports.RunAsync(caller.ActsFor, () => CountLockedAsync(caller, id, cancellationToken), cancellationToken);

    async Task<(CountedRows, Problem?)> CountLockedAsync(Caller caller, Guid id, CancellationToken cancellationToken)
    {
        var result = new CountedRows(0, []);
        while (
            await database.Command(Select, caller.ActsFor, id).ToListAsync<Item>(cancellationToken)
                is [var first, ..] items
        )
        {
            var request = new UploadRequest(caller.ActsFor, first.Source)
            {
                Sender = caller.Name,
                File = first.File,
                Parent = first.ImportId,
            };
            var (session, _, problem) = await runner.RunAsync(
                request,
                UploadMode.Import,
                target => ReadAsync(target, items, cancellationToken),
                cancellationToken
            );
            if (problem is not null)
                return (result, problem);
            result = new(result.Counted + items.Count - session.Rejected, [.. result.Refusals, .. session.Rejections]);
        }
        return (result, null);
    }

    async Task<Problem?> ReadAsync(ImportSession session, List<Item> items, CancellationToken cancellationToken)
    {
        session.Format = "Counted rows";
        session.Upload!.Held.Released.AddRange(items.Select(item => item.UncountedId));
        var held = items.ConvertAll(item => HeldRow.Read(item.Held));
        Guid[] ids = [.. held.Select(row => EventIdentity.OfSource(session.Source, row.Key))];
        var stored = await database
            .Command(SelectStored, session.Tenant, ids)
            .ToListAsync<(Guid Id, Guid Digest)>(cancellationToken);
        var digests = stored.DistinctBy(row => row.Id).ToDictionary();
        var rows = held.Select(
            (row, i) =>
                row.ToRow(
                    items[i].Location,
                    isIdTaken: !digests.TryAdd(ids[i], row.Digest) && digests[ids[i]] != row.Digest
                )
        );
        try
        {
            foreach (var zoned in rows.ToLookup(row => row.Zone))
            {
                var writer = new RowWriter(zoned.Key, session);
                foreach (var row in zoned)
                    await writer.AddAsync(row, cancellationToken);
                await writer.CompleteAsync(cancellationToken);
            }
            await session.FlushAsync(cancellationToken);
            return null;
        }
        catch (DeliveryFailedException e)
        {
            return ImportRunner.Stopped(session, e.Message, options);
        }
    }
}
