using System.Runtime.InteropServices;

namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>
/// Identifies a row regardless of its position and the file's format. The key is the row's id if it has one. Otherwise
/// it is a hash of its content, plus its number among identical rows. Event ids derive from it, so it must never
/// change.
/// </summary>
sealed class RowKeys
{
    readonly Dictionary<UInt128, int> _occurrences = [];

    /// <summary>
    /// The status distinguishes otherwise identical rows but isn't part of the key: it changes as a task progresses,
    /// and each status is another event of the same row.
    /// </summary>
    public string Next(WorkEntry work)
    {
        if (work.Id is { } id)
            return OfId(work.ProjectId, id);
        var content = Digest(work.Identity);
        ref var number = ref CollectionsMarshal.GetValueRefOrAddDefault(
            _occurrences,
            Digest($"{content}\n{work.Status}"),
            out _
        );
        return $"{content:x32}\n{++number}";
    }

    /// <param name="key">The row's key.</param>
    /// <param name="work">The same row under another interpretation.</param>
    public static string Alternate(string key, WorkEntry work) =>
        work.Id is { } id ? OfId(work.ProjectId, id) : $"{Digest(work.Identity):x32}{key[key.IndexOf('\n')..]}";

    public static string OfId(string projectId, string id) => $"id\n{projectId}\n{id}";

    public static UInt128 Digest(string text)
    {
        Span<byte> digest = stackalloc byte[EventIdentity.DigestBytes];
        EventIdentity.Digest(Encoding.UTF8.GetBytes(text), digest);
        return MemoryMarshal.Read<UInt128>(digest);
    }
}
