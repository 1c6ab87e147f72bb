using System.Globalization;
using System.IO.Compression;
using System.Text.Json;
using MathNet.Numerics.Distributions;
using Pipeline.Cli.Demo.Simulation;
using Pipeline.Contracts.Events;
using Pipeline.Features.Progress.Plans;

namespace Pipeline.Features.Tests.Progress.Plans;

/// <summary>
/// Cuts a project's history off at a past day, treats the work of the following weeks as remaining, and checks whether
/// the 80% range contains the day on which that work was actually finished. docs/internals/benchmarks.md quotes the
/// results, so each must stay within two percentage points of the quoted value.
/// </summary>
public sealed class BacktestTests(ITestOutputHelper output)
{
    const int Seed = 1;
    const double Tolerance = 0.02;

    static readonly DateOnly Monday = new(2026, 1, 5);

    /// <summary>
    /// Each line of the fixture holds a public repository's commits: its first date, then its number of events on each
    /// day. The trace has no tasks, so each event counts as a task. The range is calibrated for annotation projects.
    /// Repositories pause for longer, so the range contains fewer of the distant finish dates.
    /// </summary>
    [Fact, Slow]
    public void The_range_contains_70_to_77_percent_of_the_actual_finish_dates_of_the_public_trace()
    {
        using var file = File.OpenRead(Repository.Fixture("activity-by-day.csv.gz"));
        using var text = new StreamReader(new GZipStream(file, CompressionMode.Decompress));
        var projects = text.ReadToEnd()
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split(','))
            .Select(cells => new Work(
                DateOnly.Parse(cells[0], CultureInfo.InvariantCulture),
                [.. cells.Skip(1).Select(count => long.Parse(count, CultureInfo.InvariantCulture))]
            ))
            .ToList();
        foreach (var (weeks, share) in new[] { (2, 0.77), (4, 0.73), (8, 0.70) })
            Assert.Equal(share, Coverage(projects, weeks, firstCutoff: 28, step: 30), Tolerance);
    }

    [Fact, Slow]
    public void The_range_contains_over_80_percent_of_the_actual_finish_dates_of_simulated_teams()
    {
        const int days = 180;
        var options = new SimulationOptions
        {
            Users = 90,
            Projects = 30,
            Days = days,
            Rate = 20,
            Seed = Seed,
            Until = new DateTimeOffset(Monday.AddDays(days), TimeOnly.MinValue, TimeSpan.Zero),
        };
        var projects = new Dictionary<string, Work>();
        foreach (var simulated in new SimulatedWork(options).Events().Where(e => e.Type == EventType.TaskStatus))
        {
            using var json = JsonDocument.Parse(simulated.Bytes);
            if (json.RootElement.GetProperty("data").GetProperty("type").GetString() is not ("mark_valid" or "skip"))
                continue;
            var id = json.RootElement.GetProperty("project_id").GetString()!;
            projects.TryAdd(id, new Work(Monday, new long[days]));
            projects[id].Days[(simulated.OccurredAtMs - options.FromMs) / 86_400_000]++;
        }
        foreach (var (weeks, share) in new[] { (2, 0.89), (4, 0.89), (8, 0.85) })
            Assert.Equal(share, Coverage(projects.Values, weeks, firstCutoff: 28, step: 9), Tolerance);
    }

    /// <summary>The range includes its first and last day in full, which adds the most to a short range.</summary>
    [Theory]
    [InlineData(9, 4, 0.84)]
    [InlineData(28, 2, 0.93)]
    [InlineData(28, 4, 0.89)]
    [InlineData(28, 8, 0.87)]
    public void The_range_contains_over_80_percent_of_the_actual_finish_dates_if_days_are_independent(
        int historyDays,
        int weeks,
        double share
    )
    {
        var random = new Random(Seed);
        long Tasks(int day) => day % 7 < 5 ? (long)(40 * LogNormal.Sample(random, 0, 0.3)) : 0;
        var projects = Enumerable
            .Range(0, 400)
            .Select(_ => new Work(Monday, [.. Enumerable.Range(0, historyDays + (7 * weeks)).Select(Tasks)]));
        Assert.Equal(share, Coverage(projects, weeks, historyDays, step: 1), Tolerance);
    }

    /// <returns>The share of forecasts whose range contains the actual finish date.</returns>
    double Coverage(IEnumerable<Work> projects, int weeks, int firstCutoff, int step)
    {
        var random = new Random(Seed);
        var (within, early, late, withoutForecast) = (0, 0, 0, 0);
        foreach (var (first, days) in projects)
            for (var cutoff = firstCutoff; cutoff + (7 * weeks) <= days.Length; cutoff += step)
            {
                var future = days[cutoff..(cutoff + (7 * weeks))];
                var lastDay = Array.FindLastIndex(future, tasks => tasks > 0);
                if (lastDay < 0)
                    continue;
                // A project ends at some time during its last day.
                var left = future.Sum() - random.NextInt64(future[lastDay]);
                var today = first.AddDays(cutoff);
                long[] finished = [.. days[..cutoff], 0];
                var history = new ProjectHistory("p", null, new((int)left), false, true, 0, 0, [0], finished, -1);
                var forecast = new ProjectOutlook(history, today).Progress().Forecast;
                if (forecast.Code != "ok")
                    withoutForecast++;
                else if (today.AddDays(lastDay) < forecast.FinishP10)
                    early++;
                else if (today.AddDays(lastDay) > forecast.FinishP90)
                    late++;
                else
                    within++;
            }
        var count = within + early + late;
        output.WriteLine(
            $"Seed {Seed}, {weeks} weeks: {within / (double)count:P0} of {count} within, {early} early, {late} late, "
                + $"{withoutForecast} without a forecast"
        );
        Assert.True(count >= 300, $"Only {count} forecasts.");
        return within / (double)count;
    }

    sealed record Work(DateOnly First, long[] Days);
}
