namespace Pipeline.Features.Statistics.Completeness;

/// <summary>
/// Work that is counted long after it was done, as in an import. A backlog of current work only makes a report a little
/// out of date, but half of a history looks like weeks without reviews.
/// </summary>
static class OldWork
{
    public static readonly TimeSpan Age = TimeSpan.FromHours(1);

    /// <summary>The number of events at each end of a partition's backlog that are searched for old work.</summary>
    public const int SampleSize = 2000;
}
