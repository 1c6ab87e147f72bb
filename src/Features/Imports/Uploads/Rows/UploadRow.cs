using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>A row of a table, as <c>control.upload_rows</c> has it.</summary>
sealed record UploadRow(
    Guid RowId,
    Guid Digest,
    Guid? IdDigest,
    DateTime BeginsAt,
    DateTime EndsAt,
    DateOnly Day,
    int Objects,
    string UserId,
    string ProjectId,
    string Location
)
{
    /// <summary>The columns that describe a version of the row <c>r</c>, except for its location.</summary>
    public const string Columns =
        "r.row_id, r.digest, r.id_digest, r.begins_at, r.ends_at, r.day, r.objects, r.user_id, r.project_id, "
        + "r.has_times, r.is_changed, r.is_unlisted, r.time_zone";

    /// <summary>
    /// Whether a different version was already stored at the time of the upload. The stored events may then differ from
    /// this version.
    /// </summary>
    public bool IsChanged { get; init; }

    /// <summary>The events were stored before uploads were listed.</summary>
    public bool IsUnlisted { get; init; }

    /// <summary>The earlier uploads that have the row.</summary>
    public Guid[] Uploads { get; init; } = [];

    /// <summary>False if the row has only a date.</summary>
    public bool HasTimes { get; init; }

    /// <summary>The zone in which its times were read.</summary>
    public string TimeZone { get; init; } = "UTC";

    /// <summary>False if the row has no id, or only a row number that may shift. This property isn't stored.</summary>
    public bool HasFixedId { get; init; }

    /// <summary>Whether no cell marked the row in any upload.</summary>
    public bool IsUnmarked { get; init; }

    /// <summary>Whether a statement lists doubts about the row.</summary>
    public bool HasDoubts { get; init; }

    /// <summary>Whether its date is far from the others in the file. This property isn't stored.</summary>
    public bool IsStray { get; init; }

    /// <summary>The user id as it is in the file. This property isn't stored.</summary>
    public string WrittenUser { get; init; } = "";

    /// <summary>
    /// If the row has a range such as <c>09:00-13:00</c>, the instant that it would be as a time with a UTC offset.
    /// Listed uploads may have stored the row at that time. This property isn't stored.
    /// </summary>
    public DateTime? RangeAsTime { get; init; }

    public double Hours => Math.Round((EndsAt - BeginsAt).TotalHours, 6);

    /// <summary>The hours of both rows. Clock times that overlap are paid once.</summary>
    public double HoursWith(UploadRow other)
    {
        var overlap = Math.Min(EndsAt.Ticks, other.EndsAt.Ticks) - Math.Max(BeginsAt.Ticks, other.BeginsAt.Ticks);
        var shared = TimeSpan.FromTicks(HasTimes && other.HasTimes ? Math.Max(0, overlap) : 0);
        return Math.Round(Hours + other.Hours - shared.TotalHours, 6);
    }

    /// <summary>The id of the row's record and of its reservation.</summary>
    public static Guid IdOf(ReadRow row, ImportSession session) => EventIdentity.OfSource(session.Source, row.Key);

    /// <summary>
    /// A task's status isn't part of the digest, because a new status is progress and not a correction.
    /// </summary>
    public static UploadRow Of(ReadRow row, ImportSession session)
    {
        var (work, (begin, end)) = (row.Work!, row.Time);
        var when = work.HasOnlyDate ? work.End.Date.DayNumber : end.UtcTicks;
        var content = string.Join(
            '\n',
            work.UserId,
            work.TaskId,
            work.AnnotationType,
            when,
            (end - begin).Ticks,
            work.Objects
        );
        return new(
            IdOf(row, session),
            row.Digest ?? EventIdentity.OfSource(session.Source, content),
            (work.Id ?? row.WrittenId) is { } id ? EventIdentity.OfSource(session.Source, id) : null,
            begin.UtcDateTime,
            end.UtcDateTime,
            work.HasOnlyDate
                ? work.End.Date
                : DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(begin, row.Zone).DateTime),
            work.Objects,
            session.Upload!.StoredId(work.UserId),
            IdText.Normal(work.ProjectId),
            row.Source.Location
        )
        {
            HasTimes = !work.HasOnlyDate,
            HasFixedId = work.Id is not null,
            TimeZone = row.Zone.Id,
            WrittenUser = work.UserId,
            IsStray = row.Doubts.Any(d => d.Doubt.MeantAt is not null),
            RangeAsTime = row.Source.Cells.Select(ClockText.MisreadRange).FirstOrDefault(time => time is not null)
                is { } range
                ? new WallTime((work.Start ?? work.End).Date, range.TimeOfDay, range.Offset).In(row.Zone).UtcDateTime
                : null,
        };
    }

    /// <summary>
    /// Whether the stored events differ from this version. They do if no upload stored this version as it is, or if a
    /// version with more hours or objects has added events.
    /// </summary>
    public bool Changes(UploadRow[] earlier) =>
        earlier.Length > 0
        && (
            earlier.All(v => v.Digest != Digest || v.IsChanged)
            || earlier.Any(v => v.Digest != Digest && (v.Hours > Hours || v.Objects > Objects))
        );

    /// <summary>
    /// Whether this new row may correct an earlier row of the same person and day that the file no longer has.
    /// </summary>
    public bool MayCorrect(UploadRow earlier) =>
        IdDigest is not null && earlier.IdDigest is not null && (HasFixedId || IdDigest == earlier.IdDigest)
            ? IdDigest == earlier.IdDigest
            : ProjectId.TrimStart('0') == earlier.ProjectId.TrimStart('0') && MayOverlap(earlier);

    /// <summary>False if the clock times of the two rows show that they are separate work.</summary>
    /// <remarks>
    /// A correction may have been read in another zone than its original, so the written times count too.
    /// </remarks>
    bool MayOverlap(UploadRow earlier) =>
        !HasTimes
        || !earlier.HasTimes
        || Overlaps(earlier)
        || (TimeZone != earlier.TimeZone && AsWritten().Overlaps(earlier.AsWritten()));

    /// <summary>A spreadsheet program may drop the seconds of a time when it saves a file.</summary>
    bool Overlaps(UploadRow other) =>
        (BeginsAt < other.EndsAt && other.BeginsAt < EndsAt)
        || (EndsAt - other.EndsAt).Duration()
            < (EndsAt.Second == 0 || other.EndsAt.Second == 0 ? TimeSpan.FromMinutes(1) : TimeSpan.FromSeconds(1));

    UploadRow AsWritten() =>
        ZoneNames.TryFind(TimeZone, out var zone)
            ? this with
            {
                BeginsAt = TimeZoneInfo.ConvertTimeFromUtc(BeginsAt, zone),
                EndsAt = TimeZoneInfo.ConvertTimeFromUtc(EndsAt, zone),
            }
            : this;

    /// <summary>Whether it has the same work as an earlier row, except for one of person, project and month.</summary>
    public bool MayMove(UploadRow earlier) =>
        (Hours, Objects, Day.Day) == (earlier.Hours, earlier.Objects, earlier.Day.Day)
        && new[] { UserId != earlier.UserId, ProjectId != earlier.ProjectId, Day != earlier.Day }.Count(true) == 1;

    /// <summary>Whether the amounts vary so much that another sheet is unlikely to have the same by chance.</summary>
    public static bool AreDistinctive(IEnumerable<UploadRow> rows) =>
        rows.Select(row => (row.Hours, row.Objects)).Where(amount => amount != (0, 0)).Distinct().Take(3).ToList()
            is { Count: 3 }
                or [{ Objects: > 0 }, { Objects: > 0 }];
}
