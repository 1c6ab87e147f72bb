using System.Text;

namespace Pipeline.Cli.Demo.Simulation;

/// <summary>A simulated user, with fixed traits and the state that carries over from day to day.</summary>
sealed class Annotator
{
    const int LearningDays = 12;

    Annotator(int number, Project[] projects)
    {
        (Number, Projects) = (number, projects);
        Id = IdOf(number);
    }

    public static byte[] IdOf(int number) => Encoding.ASCII.GetBytes($"sim-user-{number + 1:0000}");

    public int Number { get; }

    public byte[] Id { get; }

    /// <summary>The user's one to three projects. Most of the work is in the first.</summary>
    public Project[] Projects { get; }

    public Habits Habits { get; private init; } = null!;

    /// <summary>The user's maximum proficiency, from 0.5 to 1.</summary>
    public double Talent { get; private init; }

    /// <summary>Whether the user regularly reviews other users' tasks.</summary>
    public bool IsReviewer { get; private init; }

    /// <summary>The relative speed of the user's browser and computer, from 0.5 to 1.2.</summary>
    public double MachineSpeed { get; private init; }

    /// <summary>How far the user's clock is ahead. Negative if it is behind.</summary>
    public long SkewMs { get; private init; }

    /// <summary>How many days this user has worked with the tools.</summary>
    public int DaysWorked { get; set; }

    public int TaskCount { get; set; }

    public int ObjectCount { get; set; }

    public int SessionCount { get; set; }

    /// <summary>The unfinished task, which can carry over to the next day.</summary>
    public SimulatedTask? CurrentTask { get; set; }

    /// <summary>The user's unstarted tasks, each represented by its project.</summary>
    public Queue<Project> ToDo { get; } = new();

    /// <summary>The tasks that are waiting for rework.</summary>
    public Queue<SimulatedTask> Returned { get; } = new();

    /// <summary>
    /// The current skill, from 0.25 to 1. It follows an exponential learning curve, with most of the gain in the first
    /// two weeks.
    /// </summary>
    public double Proficiency => Talent * (1 - (0.5 * Math.Exp(-(double)DaysWorked / LearningDays)));

    public static Annotator Generate(SimulationOptions options, int number, Project[] projects)
    {
        var rng = SeededRandom.Create(options.Seed, RandomStream.Annotator, number);
        // Assign the first project round-robin, so that every project has members. The others are random.
        var assigned = new List<Project> { projects[number % projects.Length] };
        for (var remaining = rng.NextInt(3); remaining > 0; remaining--)
            if (rng.Pick(projects) is var another && !assigned.Contains(another))
                assigned.Add(another);
        return new Annotator(number, [.. assigned])
        {
            Habits = Habits.Generate(options, number),
            Talent = rng.Between(0.5, 1),
            DaysWorked = rng.NextBool(0.5) ? 0 : rng.NextInt(200),
            // Every sixth project member reviews, starting with the second, so that small teams have a reviewer too.
            IsReviewer = number / projects.Length % 6 == 1,
            MachineSpeed = rng.Between(0.5, 1.2),
            SkewMs = IsSelected(options.SkewShare, number) ? GenerateSkewMs(ref rng) : 0,
        };
    }

    /// <summary>Returns true for the given fraction of user numbers, spaced as evenly as possible.</summary>
    static bool IsSelected(double fraction, int number) =>
        Math.Floor((number + 1) * fraction + 1e-9) > Math.Floor(number * fraction + 1e-9);

    /// <summary>
    /// Returns a clock skew beyond the event contract's tolerance: 30 seconds to 6 hours ahead, or 6 minutes to 6 hours
    /// behind.
    /// </summary>
    static long GenerateSkewMs(ref SeededRandom rng)
    {
        var ms = (long)Math.Clamp(rng.LogNormal(4 * 60_000, 1.2), 30_000, 6 * 3_600_000);
        return rng.NextBool(0.5) ? ms : -Math.Max(ms, 6 * 60_000);
    }
}

/// <summary>
/// A user's working hours, in local time. Habits use a separate random stream, so that <see cref="Schedule"/> can
/// generate them without creating the user.
/// </summary>
/// <param name="ZoneMinutes">The UTC offset, which is positive east of Greenwich.</param>
/// <param name="FocusMinutes">The mean time between two short breaks.</param>
sealed record Habits(
    int ZoneMinutes,
    int StartMinute,
    double Hours,
    double FocusMinutes,
    DayOfWeek? DayOff,
    DayOfWeek? SecondDayOff,
    int FirstDay,
    int LastDay
)
{
    static readonly DayOfWeek[] WorkDays =
    [
        DayOfWeek.Monday,
        DayOfWeek.Tuesday,
        DayOfWeek.Wednesday,
        DayOfWeek.Thursday,
        DayOfWeek.Friday,
    ];

    /// <summary>UTC offsets in minutes. They span several continents and include a half-hour offset.</summary>
    static readonly int[] Zones = [60, 60, 120, 330, 330, 420, 540, -300, -180, -480, 0];

    public static Habits Generate(SimulationOptions options, int user)
    {
        var (rng, days) = (SeededRandom.Create(options.Seed, RandomStream.Habits, user), options.Days);
        var partTime = rng.NextBool(0.3);
        var start = (int)rng.Between(7 * 60, 10 * 60);
        var hours = partTime ? rng.Between(3, 5) : rng.Between(6.5, 8.5);
        DayOfWeek? dayOff = partTime || rng.NextBool(0.1) ? rng.Pick(WorkDays) : null,
            secondDayOff = partTime && rng.NextBool(0.4) ? rng.Pick(WorkDays) : null;
        // In a long simulation, some users join late or leave early.
        int first = 0,
            last = int.MaxValue;
        if (days > 30 && rng.NextBool(0.2))
            first = rng.NextInt(days * 3 / 4);
        else if (days > 30 && rng.NextBool(0.1))
            last = days - rng.NextInt(days * 3 / 4);
        var focus = 25 * Math.Pow(5, rng.NextDouble());
        return new Habits(Zones[user % Zones.Length], start, hours, focus, dayOff, secondDayOff, first, last);
    }

    public bool WorksOn(DayOfWeek weekday, int day) =>
        WorkDays.Contains(weekday) && weekday != DayOff && weekday != SecondDayOff && day >= FirstDay && day <= LastDay;
}
