namespace Pipeline.Numerics;

/// <summary>
/// A parallel loop in which the calling thread and idle thread pool threads claim segments one at a time. The caller
/// waits only for segments in progress, which take tens of microseconds, so a busy thread pool can't block it. A thread
/// that starts after all segments are claimed returns without accessing the data.
/// </summary>
sealed class Crew<TWork>(TWork work, int count) : IThreadPoolWorkItem
    where TWork : struct, ISegmentWork
{
    int _claimedCount;
    int _completedCount;

    public void Run()
    {
        for (var i = Math.Min(Environment.ProcessorCount, count) - 1; i > 0; i--)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        Execute();
        var spin = new SpinWait();
        while (Volatile.Read(ref _completedCount) < count)
            spin.SpinOnce(sleep1Threshold: -1);
    }

    public void Execute()
    {
        int segment;
        while ((segment = Interlocked.Increment(ref _claimedCount) - 1) < count)
        {
            work.Do(segment);
            Interlocked.Increment(ref _completedCount);
        }
    }
}
