namespace Pipeline.Operations.Backups;

/// <summary>A key that has an end. Revoking, rotating and erasing all bring that end forward.</summary>
sealed record ListedKey(string Id, DateTime ExpiresAt)
{
    /// <summary>An invitation has no hash and a past expiry until it is redeemed. A restore revokes it anyway.</summary>
    public const string Select = "SELECT id, expires_at FROM control.keys WHERE expires_at IS NOT NULL AND hash <> ''";

    /// <summary>Returns a script for psql and for a backup of any release. Base64 needs no escaping.</summary>
    public static string RevokeSql(List<ListedKey> keys)
    {
        var json = Convert.ToBase64String(JsonSerializer.SerializeToUtf8Bytes(keys));
        return $"""
            DO $$ BEGIN IF to_regclass('control.keys') IS NOT NULL THEN
                UPDATE control.keys SET expires_at = least(expires_at, listed."ExpiresAt")
                FROM json_to_recordset(convert_from(decode('{json}', 'base64'), 'UTF8')::json)
                    AS listed ("Id" text, "ExpiresAt" timestamptz)
                WHERE id = listed."Id";
            END IF; END $$;

            """;
    }
}

/// <summary>A row of <c>control.undos</c>, without the columns that can name a person.</summary>
sealed record ListedUndo(
    Guid UndoId,
    Guid? ImportId,
    string Tenant,
    string Source,
    bool IsDone,
    DateTime RequestedAt,
    DateTime? OccurredFrom,
    DateTime? OccurredTo,
    DateTime? ReceivedUntil,
    DateTime? FinishedAt,
    long EventsRemoved,
    long EventsKept,
    string Days
)
{
    public const string Select = """
        SELECT undo_id, import_id, tenant, source, state = 'done' AS is_done, requested_at, occurred_from, occurred_to,
            received_until, finished_at, events_removed, events_kept, days::text
        FROM control.undos WHERE state <> 'rejected' OR received_until IS NOT NULL
        """;
}

/// <summary>Rows of <c>control.undone_events</c> that differ only in their ids. They belong to one slice of an undo.</summary>
/// <param name="EventIds">The ids' bytes, one after the other, so that a million take only 21 MB in the list.</param>
sealed record UndoneIds(string Tenant, DateTime ReceivedFrom, DateTime ReceivedUntil, bool IsRestored, byte[] EventIds)
{
    public const int IdBytes = 16;

    /// <summary>
    /// The list is read from a database that may not be migrated. If its table has no <c>is_restored</c>, the name
    /// refers to the outer column.
    /// </summary>
    public const string Select = """
        SELECT t.* FROM (SELECT false AS is_restored) AS earlier, LATERAL (
            SELECT tenant, received_from, received_until, is_restored, string_agg(uuid_send(event_id), '') AS event_ids
            FROM control.undone_events GROUP BY 1, 2, 3, 4) AS t
        """;

    public Guid[] ReadIds() => [.. EventIds.Chunk(IdBytes).Select(bytes => new Guid(bytes, bigEndian: true))];
}
