namespace Pipeline.Benchmarks.Jobs;

/// <summary>A running system that takes jobs from a broker and stores their results.</summary>
interface IJobSystem : IAsyncDisposable
{
    /// <returns>The jobs per second at which a backlog is run and stored.</returns>
    Task<double> MeasureRateAsync(string algorithm);

    /// <returns>For each job, the milliseconds from its scheduled time until a client could read its result.</returns>
    Task<double[]> MeasureLatenciesAsync(string algorithm, int count, int perSecond);
}
