namespace Pipeline.Hosting.Telemetry;

/// <summary>
/// Sums the durations of activities that may overlap. The sum includes activities in progress, so a long activity shows
/// up in every measurement interval that it spans.
/// </summary>
sealed class BusyTime(TimeProvider clock)
{
    readonly Lock _sync = new();
    long _updatedAt;
    double _seconds;
    int _activeCount;

    public double Seconds => Update(0);

    /// <summary>Starts an activity, which ends when the result is disposed.</summary>
    public Activity Start()
    {
        Update(1);
        return new Activity(this);
    }

    double Update(int activeDelta)
    {
        lock (_sync)
        {
            var now = clock.GetTimestamp();
            _seconds += _activeCount * clock.GetElapsedTime(_updatedAt, now).TotalSeconds;
            (_updatedAt, _activeCount) = (now, _activeCount + activeDelta);
            return _seconds;
        }
    }

    public readonly struct Activity(BusyTime time) : IDisposable
    {
        public void Dispose() => time.Update(-1);
    }
}
