using static Pipeline.Sinks.Postgres.Days.PackedValues;

namespace Pipeline.Sinks.Postgres.Days;

/// <summary>
/// One entry of <c>activity_days.efficiency_sums</c>: what the efficiency report needs of one tool and annotation type,
/// by 15-minute bucket. Each bucket has its start, its fields and an end tag. A field is a one-byte tag and a value.
/// Most fields are zero or empty, and are left out.
/// </summary>
readonly ref struct EfficiencyEntry
{
    const byte EndTag = 255;

    /// <summary>A field's index is its tag, which is stored. A change to this list needs a new column.</summary>
    static readonly Field[] Fields =
    [
        Count("sum(a.events::int)", (sums, n) => sums.Events += n),
        Count($"sum(a.events::int) {OfType(EventType.Annotation)}", (sums, n) => sums.Annotations += n),
        Count($"sum(a.events::int) {OfType(EventType.Error)}", (sums, n) => sums.Errors += n),
        Count("sum(a.completed)", (sums, n) => sums.Completed += n),
        Count("sum(a.sourced)", (sums, n) => sums.Sourced += n),
        Count("sum(a.from_model)", (sums, n) => sums.FromModel += n),
        Count("sum(a.from_model_changed)", (sums, n) => sums.FromModelChanged += n),
        Count("sum(a.objects_saved)", (sums, n) => sums.ObjectsSaved += n),
        Count("sum(a.objects_reworked)", (sums, n) => sums.ObjectsReworked += n),
        Count("sum(a.tasks_submitted)", (sums, n) => sums.TasksSubmitted += n),
        Count("sum(a.tasks_first_pass)", (sums, n) => sums.TasksFirstPass += n),
        Count("sum(a.timed_completions)", (sums, n) => sums.TimedCompletions += n),
        new("int8send(sum(a.completion_us)::bigint)", (sums, ref packed) => sums.CompletionUs += ReadLong(ref packed)),
        Histogram("string_agg(a.load_times, '')", sums => sums.LoadTimes),
        Histogram("string_agg(a.save_times, '')", sums => sums.SaveTimes),
        Histogram("string_agg(a.frame_switch_times, '')", sums => sums.FrameSwitchTimes),
        Histogram("string_agg(a.fps, '')", sums => sums.Fps),
        // Only table rows have a time_kind.
        Count(
            "sum(a.events - a.duration_outliers - coalesce(a.timed_completions, 0)) "
                + $"FILTER (WHERE a.time_kind IS NOT NULL AND a.event_type = {EventType.Annotation:D})",
            (sums, n) => sums.ObjectTimes.Untimed += n
        ),
        Completions("a.time_kind IS NULL", sums => sums.ObjectTimes.Measured),
        // Durations aren't stored by source, so a whole row of activity counts as assisted, as manual or as neither.
        Completions("a.from_model > 0 AND 2 * a.from_model > a.completed", sums => sums.ObjectTimes.Assisted),
        Completions("a.sourced > 0 AND coalesce(a.from_model, 0) = 0", sums => sums.ObjectTimes.Manual),
    ];

    static readonly string BucketSql = string.Join(
        " || ",
        [
            "timestamptz_send(min(a.bucket))",
            .. Fields.Select((field, tag) => $"coalesce({TagSql(tag)} || {field.Sql}, '')"),
            TagSql(EndTag),
        ]
    );

    readonly ReadOnlySpan<byte> _buckets;

    /// <summary>Reads the first entry, and removes it from the span.</summary>
    public EfficiencyEntry(scoped ref ReadOnlySpan<byte> entries)
    {
        Tool = Encoding.UTF8.GetString(ReadBytes(ref entries));
        AnnotationType = Encoding.UTF8.GetString(ReadBytes(ref entries));
        _buckets = ReadBytes(ref entries);
    }

    delegate void FieldReader(WorkSums sums, ref ReadOnlySpan<byte> packed);

    /// <param name="Sql">Yields the packed value, or NULL to leave the field out.</param>
    sealed record Field(string Sql, FieldReader AddTo);

    public string Tool { get; }

    public string AnnotationType { get; }

    /// <param name="sumsAt">Returns the sums to add a bucket to, given its start.</param>
    public void AddTo(Func<DateTime, WorkSums> sumsAt)
    {
        for (var packed = _buckets; !packed.IsEmpty; )
        {
            var sums = sumsAt(ReadTime(ref packed));
            while (ReadByte(ref packed) is not EndTag and var tag)
                Fields[tag].AddTo(sums, ref packed);
        }
    }

    /// <inheritdoc cref="ToolSums.Sql"/>
    public static string Sql(string activity, string member, string range, string period = "a.bucket") =>
        $"""
            (SELECT string_agg(entry, '') FROM (
                SELECT {BytesSql("convert_to(tool, 'UTF8')")} || {BytesSql("convert_to(annotation_type, 'UTF8')")}
                    || {BytesSql("string_agg(packed, '')")} AS entry
                FROM (
                    SELECT a.tool, a.annotation_type, {BucketSql} AS packed FROM {activity} a
                    WHERE (a.tenant, a.user_id, a.project_id) = ({member}.tenant, {member}.user_id, {member}.project_id)
                        AND {range}
                    GROUP BY a.tool, a.annotation_type, {period}) AS buckets
                GROUP BY tool, annotation_type) AS entries)
            """;

    static string TagSql(int tag) => $@"'\x{tag:x2}'::bytea";

    static string OfType(EventType type) => $"FILTER (WHERE a.event_type = {type:D})";

    static Field Count(string sum, Action<WorkSums, int> add) =>
        new($"int4send(nullif({sum}, 0)::int)", (sums, ref packed) => add(sums, ReadInt(ref packed)));

    static Field Histogram(string bins, Func<WorkSums, LogLinearHistogram> histogram) =>
        new($"int4send(length({bins})) || {bins}", (sums, ref packed) => histogram(sums).Add(ReadBytes(ref packed)));

    static Field Completions(string condition, Func<WorkSums, LogLinearHistogram> histogram) =>
        Histogram($"string_agg(a.completion_times, '') FILTER (WHERE {condition})", histogram);
}
