using System.Text.Json;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Uploads.Rows;

namespace Pipeline.Features.Imports.Uploads.Held;

/// <summary>
/// What is needed to count a held row. It is stored as JSON, with the user ids as they are stored. So its keys and its
/// digest, which derive from the ids in the file, are stored too.
/// </summary>
sealed record HeldRow(
    WorkEntry Work,
    string Key,
    string? AlternateKey,
    string? OwnKey,
    Guid Digest,
    string? WrittenId,
    DateTimeOffset Begin,
    DateTimeOffset End,
    string Zone,
    bool LacksTime
)
{
    static readonly JsonSerializerOptions Json = new() { IgnoreReadOnlyProperties = true };

    public static string Write(ReadRow row, ImportSession session)
    {
        var (work, upload) = (row.Work!, session.Upload!);
        var held = new HeldRow(
            work with
            {
                UserId = upload.StoredId(work.UserId),
                Reviewer = work.Reviewer is null ? null : upload.StoredId(work.Reviewer),
            },
            row.Key,
            row.AlternateKey,
            work.Id is null ? null : row.OwnKey,
            UploadRow.Of(row, session).Digest,
            row.WrittenId,
            row.Time.Begin,
            row.Time.End,
            row.Zone.Id,
            row.LacksTime
        );
        return JsonSerializer.Serialize(held, Json);
    }

    public static HeldRow Read(string json) => JsonSerializer.Deserialize<HeldRow>(json, Json)!;

    /// <param name="isIdTaken">Whether another row with its id was stored while it was held.</param>
    public ReadRow ToRow(string location, bool isIdTaken)
    {
        var zone = ZoneNames.TryFind(Zone, out var found) ? found : TimeZoneInfo.Utc;
        var hasOwnKey = isIdTaken && OwnKey is not null;
        return new(new TableRow(1, location, []))
        {
            Work = hasOwnKey ? Work with { Id = null } : Work,
            Key = hasOwnKey ? OwnKey! : Key,
            AlternateKey = hasOwnKey ? null : AlternateKey,
            Stated = new(
                Work.UserId,
                Work.ProjectId,
                (Work.Start ?? Work.End).Date,
                (End - Begin).TotalHours,
                Work.Objects
            ),
            Digest = Digest,
            WrittenId = WrittenId,
            Time = (Begin, End),
            WrittenStart = Work.Start?.In(zone),
            Zone = zone,
            LacksTime = LacksTime,
        };
    }
}
