using System.Diagnostics;
using System.Globalization;

namespace Pipeline.Benchmarks.Jobs;

/// <summary>Drives <c>celery_jobs.py</c>. It runs the same Python function for every algorithm.</summary>
sealed class CeleryJobs(Servers servers, string database) : IJobSystem
{
    const string Python = "/usr/bin/python3";
    const int Backlog = 1000;

    readonly Process _process = Process.Start(
        new ProcessStartInfo(Python, ["celery_jobs.py", servers.RabbitMq, database, $"{Environment.ProcessorCount}"])
        {
            WorkingDirectory = Path.Combine(servers.Repository, "bench", "Jobs"),
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        }
    )!;

    public static async Task<bool> IsInstalledAsync()
    {
        using var check = Process.Start(Python, ["-c", "import celery, psycopg2, sqlalchemy"]);
        await check.WaitForExitAsync();
        return check.ExitCode == 0;
    }

    /// <summary>Leaves out the time for sending, because Celery's client would take CPU time from its worker.</summary>
    public async Task<double> MeasureRateAsync(string algorithm)
    {
        var finishedMs = await MeasureLatenciesAsync(algorithm, Backlog, perSecond: 0);
        return Backlog * 1000 / (finishedMs.Max() - finishedMs.Min());
    }

    public async Task<double[]> MeasureLatenciesAsync(string algorithm, int count, int perSecond)
    {
        await _process.StandardInput.WriteLineAsync($"{count} {perSecond}");
        var line = await _process.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(1))
            ?? throw new InvalidOperationException("celery_jobs.py exited.");
        return [.. line.Split(' ').Select(ms => double.Parse(ms, CultureInfo.InvariantCulture))];
    }

    public async ValueTask DisposeAsync()
    {
        _process.StandardInput.Close();
        if (!_process.WaitForExit(TimeSpan.FromSeconds(15)))
            _process.Kill(entireProcessTree: true);
        _process.Dispose();
        await servers.DropDatabaseAsync(database);
    }
}
