namespace Pipeline.Metrics;

/// <summary>
/// The sums that the tables <c>activity</c> (15-minute buckets) and <c>activity_days</c> (daily rollups) both store.
/// Each is a column with the property's name in snake case. The write path, the rollup, the queries and the replay diff
/// all take their column lists from here, through <see cref="SumColumn"/>.
/// </summary>
/// <remarks>
/// Objects and tasks count at their first event. An earlier event that arrives later moves the count, possibly from
/// another partition, so one row can be negative.
/// </remarks>
abstract class StoredSums
{
    [Stored(SumType.RequiredBigInt)]
    public long Events { get; set; }

    [Stored(SumType.RequiredBigInt)]
    public long DurationOutliers { get; set; }

    [Stored(SumType.Int)]
    public long Saves { get; set; }

    [Stored(SumType.Int)]
    public long SavesSucceeded { get; set; }

    [Stored(SumType.Int)]
    public long Undos { get; set; }

    /// <summary>Completions with a duration above 0.</summary>
    [Stored(SumType.Int, SumSource.CompletionTime)]
    public long TimedCompletions { get; set; }

    [Stored(SumType.BigInt, SumSource.CompletionTime)]
    public long CompletionUs { get; set; }

    [Stored(SumType.Int, SumSource.ObjectOrTask)]
    public long Completed { get; set; }

    /// <summary>Objects added, minus those deleted again.</summary>
    [Stored(SumType.Int, SumSource.ObjectOrTask)]
    public long Net { get; set; }

    /// <summary>Objects whose first completion names a source.</summary>
    [Stored(SumType.Int, SumSource.ObjectOrTask)]
    public long Sourced { get; set; }

    [Stored(SumType.Int, SumSource.ObjectOrTask)]
    public long FromModel { get; set; }

    [Stored(SumType.Int, SumSource.ObjectOrTask)]
    public long FromModelChanged { get; set; }

    [Stored(SumType.Int, SumSource.ObjectOrTask)]
    public long ObjectsSaved { get; set; }

    [Stored(SumType.Int, SumSource.ObjectOrTask)]
    public long ObjectsReworked { get; set; }

    /// <summary>Tasks with a submit event, each once.</summary>
    [Stored(SumType.Int, SumSource.ObjectOrTask)]
    public long TasksSubmitted { get; set; }

    [Stored(SumType.Int, SumSource.ObjectOrTask)]
    public long TasksFirstPass { get; set; }

    [Stored(SumType.Int, SumSource.ObjectOrTask)]
    public long Items { get; set; }
}

/// <summary>The sums of a row of <c>activity</c>, which covers one event type.</summary>
class ActivitySums : StoredSums
{
    [Stored(SumType.RequiredBigInt)]
    public long Succeeded { get; set; }

    /// <summary>Events with a duration in range.</summary>
    [Stored(SumType.RequiredBigInt)]
    public long Durations { get; set; }

    [Stored(SumType.RequiredBigInt)]
    public long DurationUs { get; set; }

    /// <summary>The time that table rows state, including overlaps. A replay's diff compares it.</summary>
    [Stored(SumType.BigInt)]
    public long StatedUs { get; set; }
}

/// <summary>Everything that metrics are computed from, except time. Two of these merge by addition.</summary>
sealed class WorkSums : StoredSums
{
    [OfEventType(EventType.Annotation, nameof(ActivitySums.Events))]
    public long Annotations { get; set; }

    [OfEventType(EventType.Annotation, nameof(ActivitySums.Succeeded))]
    public long AnnotationsSucceeded { get; set; }

    [OfEventType(EventType.Annotation, nameof(ActivitySums.Durations))]
    public long AnnotationDurations { get; set; }

    [OfEventType(EventType.Annotation, nameof(ActivitySums.DurationUs))]
    public long AnnotationUs { get; set; }

    [OfEventType(EventType.Error, nameof(ActivitySums.Events))]
    public long Errors { get; set; }

    // TaskMetricsSql counts these in the tables of annotation tasks.
    public long Submissions { get; set; }
    public long TasksSkipped { get; set; }
    public long TasksAccepted { get; set; }
    public long TasksFixed { get; set; }
    public long TasksReturned { get; set; }
    public long ReviewsAccepted { get; set; }
    public long ReviewsFixed { get; set; }
    public long ReviewsReturned { get; set; }

    public long TasksJudged => TasksAccepted + TasksFixed + TasksReturned;

    /// <summary>The whole annotating time of each task that was first submitted in the window.</summary>
    public SecondSums TaskTimes { get; } = new();
    public SecondSums ReviewTimes { get; } = new();

    public ObjectTimes ObjectTimes { get; } = new();

    // Each histogram is a column of both tables. Times are in microseconds, and frame rates in millionths.
    public LogLinearHistogram CompletionTimes { get; } = new();
    public LogLinearHistogram LoadTimes { get; } = new();
    public LogLinearHistogram FrameSwitchTimes { get; } = new();
    public LogLinearHistogram SaveTimes { get; } = new();
    public LogLinearHistogram Fps { get; } = new();

    /// <summary>The time of the latest annotation event.</summary>
    public DateTime? LastAnnotation { get; set; }

    public void Add(WorkSums other)
    {
        foreach (var sum in SumColumn.Work)
            sum.Add(this, sum.Get(other));
        foreach (var histogram in SumColumn.Histograms)
            histogram.Get(this).Add(histogram.Get(other));
        TaskTimes.Add(other.TaskTimes);
        ReviewTimes.Add(other.ReviewTimes);
        ObjectTimes.Add(other.ObjectTimes);
        if (other.LastAnnotation > LastAnnotation || LastAnnotation is null)
            LastAnnotation = other.LastAnnotation;
    }
}
