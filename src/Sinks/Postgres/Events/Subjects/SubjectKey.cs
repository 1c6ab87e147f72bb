using System.Text;
using Pipeline.Contracts.Events;

namespace Pipeline.Sinks.Postgres.Events.Subjects;

/// <summary>
/// An object or a task. Its row is found by the hash alone: one comparison of 16 bytes where the three texts would be
/// three.
/// </summary>
readonly record struct SubjectKey(string Tenant, string ProjectId, string Id) : IComparable<SubjectKey>
{
    const int StackBytes = 512;

    /// <summary>
    /// The first 16 bytes of SHA-256 over the texts, a zero byte between them. Not a quicker hash: whoever could make
    /// two alike would count in another tenant's objects.
    /// </summary>
    public Guid Hash { get; } = HashOf(Tenant, ProjectId, Id);

    public bool Equals(SubjectKey other) => Hash == other.Hash;

    public override int GetHashCode() => Hash.GetHashCode();

    /// <summary>The order in which every writer locks them.</summary>
    public int CompareTo(SubjectKey other) => Hash.CompareTo(other.Hash);

    static Guid HashOf(string tenant, string projectId, string id)
    {
        var bytesMax = Encoding.UTF8.GetMaxByteCount(tenant.Length + projectId.Length + id.Length) + 2;
        var text = bytesMax <= StackBytes ? stackalloc byte[StackBytes] : new byte[bytesMax];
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
