namespace Pipeline.Sinks.Postgres.Events.Subjects;

/// <summary>
/// Identifies a subject, which is an annotated object or an annotation task. Rows are looked up by the hash, so a
/// lookup compares 16 bytes instead of three strings.
/// </summary>
readonly record struct SubjectKey(string Tenant, string ProjectId, string Id) : IComparable<SubjectKey>
{
    const int StackBytes = 512;

    /// <summary>
    /// The first 16 bytes of the SHA-256 of the three strings, separated by zero bytes. The hash must be cryptographic,
    /// because a forged collision would let a sender change another tenant's objects.
    /// </summary>
    public Guid Hash { get; } = ComputeHash(Tenant, ProjectId, Id);

    public bool Equals(SubjectKey other) => Hash == other.Hash;

    public override int GetHashCode() => Hash.GetHashCode();

    /// <summary>Defines the order in which all writers lock subjects.</summary>
    public int CompareTo(SubjectKey other) => Hash.CompareTo(other.Hash);

    static Guid ComputeHash(string tenant, string projectId, string id)
    {
        var maxBytes = Encoding.UTF8.GetMaxByteCount(tenant.Length + projectId.Length + id.Length) + 2;
        var text = maxBytes <= StackBytes ? stackalloc byte[StackBytes] : new byte[maxBytes];
        var length = Encoding.UTF8.GetBytes(tenant, text);
        text[length++] = 0;
        length += Encoding.UTF8.GetBytes(projectId, text[length..]);
        text[length++] = 0;
        length += Encoding.UTF8.GetBytes(id, text[length..]);
        Span<byte> hash = stackalloc byte[EventIdentity.DigestBytes];
        EventIdentity.Digest(text[..length], hash);
        return new Guid(hash, bigEndian: true);
    }
}
