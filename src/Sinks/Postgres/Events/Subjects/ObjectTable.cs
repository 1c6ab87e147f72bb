using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Postgres.Events.Rows;

namespace Pipeline.Sinks.Postgres.Events.Subjects;

/// <summary>
/// Maps <see cref="ObjectState"/> to table <c>objects</c>. Each <see cref="FirstEvent"/> is stored as a single
/// composite value (<c>control.first_event</c>), because most are null, and one null column is cheaper than six.
/// </summary>
sealed class ObjectTable : SubjectTable<ObjectState>
{
    const int TimestamptzOid = 1184,
        TextOid = 25,
        UuidOid = 2950,
        SmallIntOid = 21;

    const int FirstEventFields = 6;

    public static readonly ObjectTable Instance = new();

    public override string Select { get; } =
        SelectSql(
            "objects",
            "object_id",
            $"{ExpandFields("created")}, {ExpandFields("completed")}, {ExpandFields("deleted")}, {ExpandFields("saved")}, changed_at"
        );

    public override RowLayout Layout { get; } =
        new(
            "objects",
            """
            key uuid, tenant text, project_id text, object_id text, created control.first_event,
            completed control.first_event, deleted control.first_event, saved control.first_event,
            changed_at timestamptz
            """
        );

    public override ObjectState CreateState() => new();

    public override bool IsAffectedBy(EventRow row) => ObjectState.IsAffectedBy(row);

    public override SubjectKey GetKey(EventRow row) => new(row.Tenant, row.ProjectId, row.ObjectId!);

    public override ObjectState Read(NpgsqlDataReader reader) =>
        new()
        {
            Created = ReadFirstEvent(reader, 3),
            Completed = ReadFirstEvent(reader, 3 + FirstEventFields),
            Deleted = ReadFirstEvent(reader, 3 + (2 * FirstEventFields)),
            Saved = ReadFirstEvent(reader, 3 + (3 * FirstEventFields)),
            ChangedUs = ReadUnixUsOrNull(reader, 3 + (4 * FirstEventFields)),
        };

    protected override void Write(ObjectState state, RowBuffer buffer)
    {
        Write(buffer, state.Created);
        Write(buffer, state.Completed);
        Write(buffer, state.Deleted);
        Write(buffer, state.Saved);
        buffer.WriteTimestampOrNull(state.ChangedUs);
    }

    public override string Delete { get; } = DeleteSql("objects");

    public override bool IsEmpty(ObjectState state) => state.IsEmpty;

    public override void Add(ObjectState state, EventRow row) => state.Add(row);

    public override void AddCounts(ObjectState state, SubjectKey key, ActivityBuckets buckets, int sign) =>
        state.AddCounts(key, buckets, sign);

    static string ExpandFields(string column) =>
        string.Join(
            ", ",
            ((string[])["occurred_at", "user_id", "event_id", "tool", "annotation_type", "source"]).Select(f =>
                $"({column}).{f}"
            )
        );

    static FirstEvent? ReadFirstEvent(NpgsqlDataReader reader, int ordinal) =>
        reader.IsDBNull(ordinal)
            ? null
            : new FirstEvent(
                reader.GetDateTime(ordinal).ToUnixUs(),
                reader.GetString(ordinal + 1),
                reader.GetGuid(ordinal + 2),
                reader.GetString(ordinal + 3),
                reader.GetString(ordinal + 4),
                (ObjectSource)reader.GetInt16(ordinal + 5)
            );

    static void Write(RowBuffer buffer, FirstEvent? first)
    {
        if (first is null)
        {
            buffer.WriteNull();
            return;
        }
        if (!buffer.IsCopying)
        {
            var time = UnixTime.FromUs(first.OccurredAtUs).ToString("O");
            buffer.WriteText(
                $"({time},{Quote(first.UserId)},{first.EventId},{Quote(first.Tool)},{Quote(first.AnnotationType)},{(short)first.Source})"
            );
            return;
        }
        var start = buffer.BeginComposite(FirstEventFields);
        buffer.BeginField(TimestamptzOid);
        buffer.WriteTimestamp(first.OccurredAtUs);
        buffer.BeginField(TextOid);
        buffer.WriteText(first.UserId);
        buffer.BeginField(UuidOid);
        buffer.WriteUuid(first.EventId);
        buffer.BeginField(TextOid);
        buffer.WriteText(first.Tool);
        buffer.BeginField(TextOid);
        buffer.WriteText(first.AnnotationType);
        buffer.BeginField(SmallIntOid);
        buffer.WriteSmallInt((short)first.Source);
        buffer.EndComposite(start);
    }

    /// <summary>See "Composite Type Input and Output Syntax" in the PostgreSQL manual.</summary>
    static string Quote(string field) =>
        $"\"{field.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}

sealed class TaskTable : SubjectTable<TaskSubjectState>
{
    const string StateColumns =
        "submitted_at, submitted_by, submitted_event, submitted_tool, item_at, item_by, item_event, item_tool, submits, modified_at";

    public static readonly TaskTable Instance = new();

    public override string Select { get; } = SelectSql("tasks", "task_id", StateColumns);

    public override RowLayout Layout { get; } =
        new(
            "tasks",
            """
            key uuid, tenant text, project_id text, task_id text, submitted_at timestamptz, submitted_by text,
            submitted_event uuid, submitted_tool text, item_at timestamptz, item_by text, item_event uuid,
            item_tool text, submits integer, modified_at timestamptz
            """
        );

    public override TaskSubjectState CreateState() => new();

    public override bool IsAffectedBy(EventRow row) => TaskSubjectState.IsAffectedBy(row);

    public override SubjectKey GetKey(EventRow row) => TaskSubjectState.GetKey(row);

    public override TaskSubjectState Read(NpgsqlDataReader reader) =>
        new()
        {
            Submitted = ReadFirstEvent(reader, 3),
            Finished = ReadFirstEvent(reader, 7),
            SubmitCount = reader.GetInt32(11),
            ModifiedUs = ReadUnixUsOrNull(reader, 12),
        };

    protected override void Write(TaskSubjectState state, RowBuffer buffer)
    {
        Write(buffer, state.Submitted);
        Write(buffer, state.Finished);
        buffer.WriteInt(state.SubmitCount);
        buffer.WriteTimestampOrNull(state.ModifiedUs);
    }

    public override string Delete { get; } = DeleteSql("tasks");

    public override bool IsEmpty(TaskSubjectState state) => state.IsEmpty;

    public override void Add(TaskSubjectState state, EventRow row) => state.Add(row);

    public override void AddCounts(TaskSubjectState state, SubjectKey key, ActivityBuckets buckets, int sign) =>
        state.AddCounts(key, buckets, sign);

    static FirstEvent? ReadFirstEvent(NpgsqlDataReader reader, int ordinal) =>
        reader.IsDBNull(ordinal)
            ? null
            : new FirstEvent(
                reader.GetDateTime(ordinal).ToUnixUs(),
                reader.GetString(ordinal + 1),
                reader.GetGuid(ordinal + 2),
                reader.GetString(ordinal + 3),
                ""
            );

    static void Write(RowBuffer buffer, FirstEvent? first)
    {
        if (first is null)
        {
            for (var i = 0; i < 4; i++)
                buffer.WriteNull();
            return;
        }
        buffer.WriteTimestamp(first.OccurredAtUs);
        buffer.WriteText(first.UserId);
        buffer.WriteUuid(first.EventId);
        buffer.WriteText(first.Tool);
    }
}
