namespace Pipeline.Sinks.Postgres.AnnotationTasks.Times;

/// <summary>A person's active time in one annotation task on one UTC day: a row of table <c>task_times</c>.</summary>
sealed class TaskTime(PersonDay day, string taskId, int generation)
{
    public const int SlotsPerDay = 24 * 3600 / ActiveTime.SlotSeconds;

    List<byte>? _reviewedBuckets;

    public PersonDay Day => day;

    public string TaskId => taskId;

    public int Generation => generation;

    public int AnnotatedSeconds { get; private set; }

    public int ReviewedSeconds { get; private set; }

    /// <summary>
    /// Two bytes for each 15-minute bucket with review time: the bucket's index in the day, and the number of slots.
    /// Arrays for the same day can be concatenated.
    /// </summary>
    public byte[]? ReviewedBuckets => _reviewedBuckets?.ToArray();

    /// <summary>Decodes <see cref="ReviewedBuckets"/>.</summary>
    public static IEnumerable<(DateTime Start, int Seconds)> ReadBuckets(DateTime day, byte[] buckets)
    {
        for (var i = 0; i < buckets.Length; i += 2)
            yield return (day.AddMinutes(15 * buckets[i]), buckets[i + 1] * ActiveTime.SlotSeconds);
    }

    public void Add(long slot, bool isReview)
    {
        if (!isReview)
        {
            AnnotatedSeconds += ActiveTime.SlotSeconds;
            return;
        }
        ReviewedSeconds += ActiveTime.SlotSeconds;
        var bucket = (byte)(slot % SlotsPerDay / SlotBits.SlotsPerBucket);
        if (_reviewedBuckets is [.., var last, _] && last == bucket)
            _reviewedBuckets[^1]++;
        else
            (_reviewedBuckets ??= []).AddRange(bucket, (byte)1);
    }
}
