using Pipeline.Features.Imports.Undo;
using Pipeline.Features.Imports.Undo.Postgres;

namespace Pipeline.Features.Labels;

/// <summary>Takes back a slice's labels, including those whose events retention has dropped.</summary>
sealed class LabelUndo : IUndoStep
{
    public async Task<HashSet<Guid>> RunAsync(
        NpgsqlConnection session,
        IEnumerable<string> revisions,
        UndoSlice slice,
        CancellationToken cancellationToken
    )
    {
        HashSet<Guid> ids = [];
        foreach (var revision in revisions)
        {
            // One index lookup per id, even if the table's statistics don't know the tenant yet.
            var delete = $"""
                DELETE FROM {revision}.labels WHERE ctid = ANY (ARRAY(
                    SELECT l.ctid FROM unnest($2::uuid[], $3::timestamptz[]) AS s (id, received_from), LATERAL (
                        SELECT ctid, tenant, received_at FROM {revision}.labels WHERE event_id = s.id OFFSET 0) l
                    WHERE l.tenant = $1 AND l.received_at BETWEEN s.received_from AND $4))
                RETURNING event_id, user_id
                """;
            var removed = await session
                .Command(delete, slice.Tenant, slice.Ids, slice.ReceivedFrom, slice.ReceivedUntil)
                .ToListAsync<(Guid Id, string UserId)>(cancellationToken);
            // A replay gets the ids of earlier labels before the labels themselves, so it frees the live ones too.
            ids.UnionWith(removed.Select(label => label.Id));
            if (ids.Count == 0)
                continue;
            var freeIds = $"DELETE FROM {revision}.event_ledger WHERE tenant = $1 AND event_id = ANY ($2)";
            await session.Command(freeIds, slice.Tenant, ids.ToArray()).RunAsync(cancellationToken);
            string[] users = [.. removed.Select(label => label.UserId).Distinct()];
            await LabelRecount.RunAsync(session, revision, slice.Tenant, users, cancellationToken);
        }
        return ids;
    }
}
