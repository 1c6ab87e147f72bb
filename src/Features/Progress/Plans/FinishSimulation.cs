using MathNet.Numerics.Distributions;
using MathNet.Numerics.Random;

namespace Pipeline.Features.Progress.Plans;

/// <summary>
/// Plays the rest of a project many times. Each run draws how far the true pace is from the measured one, and then a
/// past day for each future day. The seed is fixed, so the same data gives the same forecast.
/// </summary>
sealed class FinishSimulation
{
    /// <summary>A run that takes longer continues at its mean pace, because single days no longer matter.</summary>
    public const int SimulatedDays = 26 * 7;

    const int Runs = 500;
    const int DaysMax = 36_500;

    readonly DateOnly _today;
    readonly long _left;

    /// <summary>The simulated days, which skip days off.</summary>
    readonly DateOnly[] _dates;
    readonly int[] _finishDays = new int[Runs];
    readonly List<double>[]? _paths;

    /// <param name="doneToday">Today is simulated as a whole day, of which these tasks are already done.</param>
    /// <param name="keepsPaths">Whether <see cref="DoneBy"/> will be called.</param>
    public FinishSimulation(RecentPace pace, DateOnly today, long left, long doneToday, bool keepsPaths = false)
    {
        (_today, _left) = (today, left);
        _paths = keepsPaths ? [.. _finishDays.Select(_ => new List<double>())] : null;
        var random = new Xoshiro256StarStar(seed: 1, threadSafe: false);
        _dates = [.. Enumerable.Range(0, SimulatedDays).Select(day => pace.Schedule.DaysAfter(today, day))];
        var samples = Array.ConvertAll(_dates, pace.DaysLike);
        for (var run = 0; run < Runs; run++)
        {
            // Student's distribution is wider for a short history.
            var factor = Math.Exp(pace.Uncertainty * StudentT.Sample(random, 0, 1, Math.Max(2, pace.WorkingDays - 1)));
            var (done, days) = (0.0, 0);
            for (; days < SimulatedDays && done < left; days++)
            {
                var pastDays = samples[days];
                var tasks = factor * pastDays[(int)(random.NextDouble() * pastDays.Length)];
                done += _dates[days] == today ? Math.Max(0, tasks - doneToday) : tasks;
                _paths?[run].Add(done);
            }
            var lastDay = done >= left ? days - 1 : (int)Math.Min(DaysMax, SimulatedDays * (left / done));
            _finishDays[run] = pace.Schedule.DaysAfter(today, lastDay).DayNumber - today.DayNumber;
        }
        Array.Sort(_finishDays);
    }

    public DateOnly Median => _today.AddDays(_finishDays[Rank(0.5)]);

    public DateOnly RangeStart => _today.AddDays(_finishDays[NearestDayBoundary(0.1)]);

    public DateOnly RangeEnd => _today.AddDays(_finishDays[NearestDayBoundary(0.9) - 1]);

    public double ChanceBy(DateOnly date) =>
        _finishDays.Count(days => days <= date.DayNumber - _today.DayNumber) / (double)Runs;

    /// <summary>The further tasks that this share of the runs has finished by the end of a day. Today is day 0.</summary>
    public long DoneBy(int day, double share)
    {
        var last = Array.FindLastIndex(_dates, date => date <= _today.AddDays(day));
        if (last < 0)
            return 0;
        var done = _paths!.Select(path => last < path.Count ? Math.Min(path[last], _left) : _left);
        return (long)done.OrderDescending().ElementAt(Rank(share));
    }

    /// <summary>
    /// Many runs finish on the same day. If the range always included the days of both percentiles, a short range would
    /// hold well over 80 % of the runs.
    /// </summary>
    /// <returns>The number of runs before the boundary.</returns>
    int NearestDayBoundary(double share) =>
        Enumerable
            .Range(0, Runs + 1)
            .Where(run => run is 0 or Runs || _finishDays[run] != _finishDays[run - 1])
            .MinBy(run => Math.Abs(run - (share * Runs)));

    static int Rank(double share) => (int)Math.Round(share * Runs) - 1;
}
