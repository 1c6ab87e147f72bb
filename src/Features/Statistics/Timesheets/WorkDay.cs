using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Features.Statistics.Timesheets;

/// <summary>What one user did in one project and tool on one day. See <see cref="ToolSums"/> for the sums.</summary>
sealed class WorkDay(string projectId, string userId, string tool, int day)
{
    public string ProjectId => projectId;
    public string UserId => userId;
    public string Tool => tool;

    /// <summary>The index of the query's bucket, which can also be longer than a day.</summary>
    public int Day => day;

    public DateTime FirstAt { get; private set; } = DateTime.MaxValue;
    public DateTime LastAt { get; private set; }

    /// <summary>Can be 0, such as when a long event of the next day began on this one.</summary>
    public long Events { get; private set; }
    public long Errors { get; private set; }
    public long Failures { get; private set; }
    public long Completed { get; private set; }
    public long Items { get; private set; }
    public byte[]? LoadTimes { get; private set; }
    public byte[]? SaveTimes { get; private set; }
    public byte[]? FrameSwitchTimes { get; private set; }

    public void Add(in ToolSums sums, bool withHistograms)
    {
        FirstAt = sums.FirstAt < FirstAt ? sums.FirstAt : FirstAt;
        LastAt = sums.LastAt > LastAt ? sums.LastAt : LastAt;
        Events += sums.Events;
        Errors += sums.Errors;
        Failures += sums.Failures;
        Completed += sums.Completed;
        Items += sums.Items;
        if (!withHistograms)
            return;
        LoadTimes = Concat(LoadTimes, sums.LoadTimes);
        SaveTimes = Concat(SaveTimes, sums.SaveTimes);
        FrameSwitchTimes = Concat(FrameSwitchTimes, sums.FrameSwitchTimes);
    }

    static byte[]? Concat(byte[]? histogram, ReadOnlySpan<byte> more) =>
        more.IsEmpty ? histogram : [.. histogram.AsSpan(), .. more];
}
