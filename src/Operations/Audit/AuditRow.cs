using System.Buffers.Binary;

namespace Pipeline.Operations.Audit;

/// <summary>A row of <c>control.audit</c>.</summary>
/// <param name="Kind"><c>change</c>, <c>outcome</c> or <c>removal</c>.</param>
sealed record AuditRow(string Kind, string MadeBy, string Method, string Path, string Query)
{
    public const string Change = "change",
        Outcome = "outcome",
        Removal = "removal";

    const string Select =
        "SELECT kind, made_by, method, path, query, id, at, body, status, about, user_hash, key, chain "
        + "FROM control.audit";

    public long Id { get; init; }
    public DateTime At { get; init; }
    public string? Body { get; init; }
    public int? Status { get; init; }

    /// <summary>For an outcome, the id of its change. For a removal, the id of the last removed entry.</summary>
    public long? About { get; init; }

    public byte[]? UserHash { get; init; }
    public string? Key { get; init; }
    public byte[]? Chain { get; init; }

    public static Task<List<AuditRow>> ReadAsync(
        NpgsqlConnection session,
        long after,
        int limit,
        CancellationToken cancellationToken
    ) =>
        session
            .Command($"{Select} WHERE id > $1 ORDER BY id LIMIT $2", after, limit)
            .ToListAsync<AuditRow>(cancellationToken);

    public static Task<AuditRow?> LastRemovalAsync(NpgsqlConnection session, CancellationToken cancellationToken) =>
        session
            .Command($"{Select} WHERE kind = '{Removal}' AND about IS NOT NULL ORDER BY about DESC LIMIT 1")
            .FirstOrDefaultAsync<AuditRow>(cancellationToken);

    /// <summary>
    /// The signed bytes: every column except the chain. Each value has a length prefix, so no two different entries
    /// have the same bytes.
    /// </summary>
    internal byte[] Content()
    {
        using var content = new MemoryStream();
        Write(content, BigEndian(Id));
        Write(content, BigEndian(At.ToUnixUs()));
        foreach (var text in (ReadOnlySpan<string?>)[Kind, MadeBy, Method, Path, Query, Body, Key])
            Write(content, text is null ? null : Encoding.UTF8.GetBytes(text));
        Write(content, Status is { } status ? BigEndian(status) : null);
        Write(content, About is { } about ? BigEndian(about) : null);
        Write(content, UserHash);
        return content.ToArray();
    }

    static byte[] BigEndian(long value)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, value);
        return bytes;
    }

    static void Write(MemoryStream content, byte[]? value)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(length, value?.Length ?? -1);
        content.Write(length);
        content.Write(value);
    }
}
