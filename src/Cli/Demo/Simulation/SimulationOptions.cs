using Pipeline.Cli.Demo.Shared;

namespace Pipeline.Cli.Demo.Simulation;

/// <summary>The settings of a simulation. Equal options produce identical events, including their ids.</summary>
sealed record SimulationOptions
{
    public const int MaxUsers = 100_000,
        MaxDays = 3660,
        MaxRate = 100_000;

    public int Users { get; init; } = 20;

    /// <summary>The number of days to simulate, ending at <see cref="Until"/>.</summary>
    public int Days { get; init; } = 14;

    /// <summary>The number of events per user and working hour. It doesn't affect the schedules.</summary>
    public double Rate { get; init; } = 120;

    public int Seed { get; init; } = 1;

    /// <summary>The number of projects. The default, 0, means one for every ten users, but at least two.</summary>
    public int Projects { get; init; }

    /// <summary>The end of the simulated period (exclusive).</summary>
    public required DateTimeOffset Until { get; init; }

    /// <summary>The fraction of workdays on which a user is present. For example, 0.02 is five days a year.</summary>
    public double Presence { get; init; } = 1;

    /// <summary>The fraction of events that arrive more than five minutes after they occurred.</summary>
    public double LateShare { get; init; }

    /// <summary>The fraction of events that are sent twice.</summary>
    public double DuplicateShare { get; init; }

    /// <summary>The fraction of users with clock skew, which affects both event timestamps and send times.</summary>
    public double SkewShare { get; init; }

    public int ProjectCount => Projects > 0 ? Projects : Math.Max(2, Users / 10);

    public long UntilMs => Until.ToUnixTimeMilliseconds();

    public long FromMs => UntilMs - (Days * 24L * 3600 * 1000);

    /// <summary>Returns a copy whose rate produces about this many events from the same schedules.</summary>
    public SimulationOptions WithEvents(long events)
    {
        var hours = Schedule.SumWorkedHours(this);
        return hours > 0
            ? this with
            {
                Rate = events / hours,
            }
            : throw new FailureException(
                "no user works on the selected days, so no rate can produce events. Increase --days"
            );
    }

    public string? ValidationError =>
        Users is < 1 or > MaxUsers ? $"--users must be from 1 to {MaxUsers}"
        : Days is < 1 or > MaxDays ? $"--days must be from 1 to {MaxDays}"
        : Projects is < 0 or > MaxUsers ? $"--projects must be from 1 to {MaxUsers}"
        : !(Rate is > 0 and <= MaxRate) ? $"--rate must be greater than 0 and at most {MaxRate} events per hour"
        : !(Presence is > 0 and <= 1) ? "--presence must be greater than 0 and at most 1"
        : new[] { LateShare, DuplicateShare, SkewShare }.Any(share => !(share is >= 0 and <= 1))
            ? "--late, --duplicates and --skew must be from 0 to 1"
        : Until.Year > MaxYear ? $"--until must be before the year {MaxYear + 1}"
        : FromMs < MinStartMs ? "--days and --until must not reach back before 2001-01-01"
        : null;

    /// <summary>2001-01-01. Events from before 2000 are rejected, and the extra year allows for clock skew.</summary>
    const long MinStartMs = 978_307_200_000;

    /// <summary>InfluxDB can't store timestamps after 2262.</summary>
    const int MaxYear = 2200;
}
