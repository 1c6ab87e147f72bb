using System.Text.Json.Serialization;
using Pipeline.Features.Imports.Uploads.Uncounted;

namespace Pipeline.Features.Imports.Uploads.Api;

sealed record ImportList(IReadOnlyList<ListedImport> Imports, string? NextCursor);

/// <summary>An uploaded file or a manual entry.</summary>
/// <param name="File">Null if no name was sent, pseudonyms are on, or a person in the file was erased.</param>
/// <param name="Sender">The name of the API key.</param>
/// <param name="Reason">Why a manual entry was made.</param>
/// <param name="State"><c>importing</c>, <c>unfinished</c>, <c>imported</c>, <c>undoing</c> or <c>undone</c>.</param>
/// <param name="UndoError">Why the latest undo was rejected or is delayed.</param>
/// <param name="EventsRemoved">Null unless an undo was requested.</param>
/// <param name="EventsKept">The events that an undo left, because they were also sent in another way.</param>
/// <param name="ReplacedBy">The import that replaced this one, or that completed it if it is unfinished.</param>
sealed record ListedImport(
    Guid Id,
    string? File,
    string Source,
    string? Format,
    DateTime ImportedAt,
    string? Sender,
    string? Reason,
    string State,
    DateTime? UndoneAt,
    string? UndoError,
    long? EventsRemoved,
    long? EventsKept,
    Guid? ReplacedBy,
    int RejectedRows
)
{
    /// <summary>For a manual entry, whose work it is. Null for a file, and after an erasure or retention.</summary>
    public string? UserId { get; init; }

    public string? UserName { get; init; }

    /// <summary>For a manual entry, the day of the work.</summary>
    public DateOnly? Date { get; init; }

    [JsonIgnore]
    public string? StoredTotals { get; init; }

    /// <summary>All zero until the upload has finished.</summary>
    public UploadTotals Totals => JsonSerializer.Deserialize<UploadTotals>(StoredTotals ?? "{}", ApiJson.Options)!;

    /// <summary>The uncounted work that is still open. It is omitted when imports are listed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<UncountedItem>? Uncounted { get; init; }
}

/// <summary>
/// The work that counts in an upload, including what earlier uploads also have. It is stored as JSON.
/// </summary>
sealed record UploadTotals(int Rows, int People, double Hours, long Objects, int Events)
{
    /// <summary>Omitted if the upload has no labels.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Labels { get; init; }
}

sealed record UploadKey(DateTime ImportedAt) : IPageKey<UploadKey>
{
    public static int MaxParts => 1;

    public object[] ToParts() => [ImportedAt];

    public static UploadKey? FromParts(string[] parts) => Pager.ParseTime(parts[0]) is { } time ? new(time) : null;
}
