using System.Diagnostics;
using System.Globalization;

namespace Pipeline.Benchmarks;

/// <summary>
/// Measures every writer the same way, by InfluxDB's own count of written points. Nothing else may write to the server.
/// </summary>
sealed class InfluxProgress(HttpClient http, long writtenBefore) : IDisposable
{
    public static async Task<InfluxProgress> StartAsync(Servers servers)
    {
        var http = InfluxBenchmark.Client(servers);
        return new InfluxProgress(http, await ReadWrittenAsync(http));
    }

    /// <returns>Points per second, from the first poll that found any until the first that found all.</returns>
    public async Task<double> MeasureRateAsync(int count, HostProcess? writer = null)
    {
        var (clock, progress) = (Stopwatch.StartNew(), new Progress());
        while (await ReadWrittenAsync(http) - writtenBefore is var written && written < count)
        {
            progress.Note(written);
            if (!progress.Alive)
                throw new InvalidOperationException($"Stopped at {written} of {count}:\n{writer?.LastLines}");
            if (written == 0)
                clock.Restart();
            // A poll costs InfluxDB up to 30 ms, so polls are frequent only at the start and near the end.
            var remainingMs = written == 0 ? 0 : clock.ElapsedMilliseconds * (count - written) / written;
            await Task.Delay((int)Math.Clamp(remainingMs / 3, 50, 500));
        }
        progress.Note(count);
        return progress.Rate;
    }

    static async Task<long> ReadWrittenAsync(HttpClient http) =>
        (await http.GetStringAsync("metrics"))
            .Split('\n')
            .Where(line => line.StartsWith("storage_writer_ok_points_sum", StringComparison.Ordinal))
            .Sum(line => (long)double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));

    public void Dispose() => http.Dispose();
}
