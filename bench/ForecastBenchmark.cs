using System.Globalization;
using Pipeline.Features.Progress.Plans;

namespace Pipeline.Benchmarks;

/// <summary>
/// Forecasts finished projects on each of their days, and compares the results with the true finish dates.
/// docs/internals/benchmarks.md describes the method. Needs no server.
/// </summary>
static class ForecastBenchmark
{
    const string FolderVariable = "PIPELINE_FORECAST_PROJECTS";
    const string TimeColumn = "completed_at";

    /// <summary>The share of the rows that is the plan's total, so that a few stragglers don't set the date.</summary>
    const int TotalPercent = 95;

    /// <summary>The deadlines at which the chance is checked, as multiples of the expected time.</summary>
    static readonly double[] Deadlines = [0.25, 0.35, 0.5, 0.7, 1, 1.4, 2, 2.8, 4];

    public static async Task RunAsync(Report report)
    {
        var folder = Environment.GetEnvironmentVariable(FolderVariable);
        var files = Directory.Exists(folder) ? Directory.GetFiles(folder, "*.csv") : [];
        if (files.Length == 0)
        {
            report.Line($"  skipped: set {FolderVariable} to a folder with CSV files (docs/internals/benchmarks.md)");
            return;
        }
        report.Line("  Days left, errors and widths of ranges are a project's medians, in days.");
        Print(report, "", ["", "", "", "Pipeline", "", "", "baseline", "", ""]);
        string[] scores = ["error", "% within", "width"];
        Print(report, "project", ["days", "forecasts", "days left", .. scores, .. scores]);
        var (rows, chances) = (new List<double[]>(), new List<Chance>());
        foreach (var file in files.Order(StringComparer.Ordinal))
        {
            var name = Path.GetFileNameWithoutExtension(file);
            if (Backtest(await ReadDaysAsync(file), chances) is not { } row)
            {
                report.Line($"  {name} has too little history for a forecast");
                continue;
            }
            rows.Add(row);
            Print(report, name, row.Select(value => $"{value:N0}"));
        }
        if (rows.Count > 0)
            Print(report, "mean of the projects", rows[0].Select((_, i) => $"{rows.Average(r => r[i]):N1}"));
        PrintCalibration(report, chances);
    }

    static void PrintCalibration(Report report, List<Chance> chances)
    {
        Print(report, "on-time chance", ["deadlines", "% stated", "% met"]);
        var groups = chances
            .OrderBy(chance => chance.Stated)
            .GroupBy(chance =>
                chance.Stated switch
                {
                    <= FinishEstimate.ChanceMin => "lowest",
                    < 0.5 => "other late",
                    < 0.8 => "at risk",
                    < FinishEstimate.ChanceMax => "other on track",
                    _ => "highest",
                }
            );
        foreach (var group in groups)
        {
            string Percent(Func<Chance, double> value) =>
                $"{100 * group.Sum(c => c.Weight * value(c)) / group.Sum(c => c.Weight):N0}";
            Print(report, group.Key, [$"{group.Count():N0}", Percent(c => c.Stated), Percent(c => c.IsMet ? 1 : 0)]);
        }
    }

    /// <returns>The UTC day number of each submission, in ascending order.</returns>
    static async Task<int[]> ReadDaysAsync(string file)
    {
        var lines = await File.ReadAllLinesAsync(file);
        var column = Array.IndexOf(lines.FirstOrDefault("").Split(','), TimeColumn);
        if (column < 0)
            throw new InvalidDataException($"{file} has no column {TimeColumn}. See docs/internals/benchmarks.md.");
        return
        [
            .. lines
                .Skip(1)
                .Where(line => line.Length > 0)
                .Select(line => DateTimeOffset.Parse(line.Split(',')[column], CultureInfo.InvariantCulture))
                .Select(time => DateOnly.FromDateTime(time.UtcDateTime).DayNumber)
                .Order(),
        ];
    }

    /// <returns>The project's row of the table, or null if it never had a forecast.</returns>
    static double[]? Backtest(int[] submissionDays, List<Chance> chances)
    {
        var total = submissionDays.Length * TotalPercent / 100;
        if (total == 0)
            return null;
        var (first, finish) = (submissionDays[0], submissionDays[total - 1]);
        var perDay = new long[finish - first + 1];
        foreach (var day in submissionDays.Take(total))
            perDay[day - first]++;

        var (forecasts, baselines, daysLeft) = (new List<Estimate>(), new List<Estimate>(), new List<double>());
        var deadlines = new List<Chance>();
        for (var today = first + 1; today <= finish; today++)
        {
            var past = perDay[..(today - first)];
            if (
                Predict(past, new(total), today)
                is not { FinishP10: { } start, FinishP50: { } expected, FinishP90: { } end }
            )
                continue;
            forecasts.Add(new(start.DayNumber, expected.DayNumber, end.DayNumber));
            foreach (var factor in Deadlines)
            {
                var due = today + (int)Math.Ceiling(factor * (expected.DayNumber - today + 1)) - 1;
                var stated = Predict(past, new(total, DateOnly.FromDayNumber(due)), today).OnTimeChance;
                deadlines.Add(new(stated!.Value, finish <= due));
            }
            baselines.Add(Extrapolate(past, total, today));
            daysLeft.Add(finish - today + 1);
        }
        if (forecasts.Count == 0)
            return null;
        chances.AddRange(deadlines.Select(chance => chance with { Weight = 1.0 / deadlines.Count }));
        return
        [
            perDay.Length,
            forecasts.Count,
            Report.Median(daysLeft),
            .. Score(forecasts, finish),
            .. Score(baselines, finish),
        ];
    }

    /// <summary>The product's forecast at the start of a day.</summary>
    static Forecast Predict(long[] past, Plan plan, int today)
    {
        var history = new ProjectHistory(
            Id: "project",
            Name: null,
            Plan: plan,
            ReportsCreation: false,
            NeedsReview: false,
            KnownTasks: past.Sum(),
            Submitted: past.Sum(),
            Done: [past.Sum()],
            Finished: [.. past, 0],
            FirstDay: 0
        );
        return new ProjectOutlook(history, DateOnly.FromDayNumber(today)).Progress().Forecast;
    }

    /// <summary>The baseline: the mean pace so far continues, and the range is half to twice the time left.</summary>
    static Estimate Extrapolate(long[] past, int total, int today)
    {
        var days = (total - past.Sum()) / past.Average();
        int Finish(double factor) => today + (int)Math.Ceiling(factor * days) - 1;
        return new Estimate(Finish(0.5), Finish(1), Finish(2));
    }

    static double[] Score(List<Estimate> estimates, int finish) =>
        [
            Report.Median(estimates.ConvertAll(e => (double)Math.Abs(e.Expected - finish))),
            100.0 * estimates.Count(e => e.Start <= finish && finish <= e.End) / estimates.Count,
            Report.Median(estimates.ConvertAll(e => e.End - e.Start + 1.0)),
        ];

    static void Print(Report report, string name, IEnumerable<string> cells) =>
        report.Line($"  {name, -26}{string.Concat(cells.Select(cell => cell.PadLeft(10)))}");

    /// <summary>A finish date and its range, as day numbers.</summary>
    sealed record Estimate(int Start, int Expected, int End);

    /// <param name="Weight">Makes each project count equally.</param>
    sealed record Chance(double Stated, bool IsMet, double Weight = 1);
}
