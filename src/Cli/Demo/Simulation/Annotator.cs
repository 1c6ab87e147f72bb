using System.Text;

namespace Pipeline.Cli.Demo.Simulation;

/// <summary>A simulated user, with fixed traits and the state that carries over from day to day.</summary>
sealed class Annotator
{
    const int RookieDays = 12;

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
    public double Machine { get; private init; }

    /// <summary>How far the user's clock is ahead. Negative if it is behind.</summary>
    public long SkewMs { get; private init; }

    /// <summary>How many days this user has worked with the tools.</summary>
    public int DaysWorked { get; set; }

    public int Tasks { get; set; }

    public int Objects { get; set; }

    public int Sessions { get; set; }

    /// <summary>The unfinished task, which can carry over to the next day.</summary>
    public WorkItem? Open { get; set; }

    /// <summary>The project of each task that was created for this user and has not been started.</summary>
    public Queue<Project> ToDo { get; } = new();

    /// <summary>Tasks that a review sent back.</summary>
    public Queue<WorkItem> Returned { get; } = new();

    /// <summary>
    /// The current skill, from 0.25 to 1. It follows an exponential learning curve, with most of the gain in the first
    /// two weeks.
    /// </summary>
    public double Proficiency => Talent * (1 - (0.5 * Math.Exp(-(double)DaysWorked / RookieDays)));

    public static Annotator Draw(SimulationOptions options, int number, Project[] projects)
    {
        var chance = Chance.Of(options.Seed, Purpose.Annotator, number);
        // Assign the first project round-robin, so that every project has members. The others are random.
        var own = new List<Project> { projects[number % projects.Length] };
        for (var more = chance.Below(3); more > 0; more--)
            if (chance.Pick(projects) is var another && !own.Contains(another))
                own.Add(another);
        return new Annotator(number, [.. own])
        {
            Habits = Habits.Draw(options, number),
            Talent = chance.Between(0.5, 1),
            DaysWorked = chance.Is(0.5) ? 0 : chance.Below(200),
            // The second member of each project and every sixth after that, so that small teams have a reviewer too.
            IsReviewer = number / projects.Length % 6 == 1,
            Machine = chance.Between(0.5, 1.2),
            SkewMs = IsDealt(options.SkewShare, number) ? Skew(ref chance) : 0,
        };
    }

    /// <summary>Selects a fraction of the users, spread as evenly as possible over their numbers.</summary>
    static bool IsDealt(double share, int number) =>
        Math.Floor((number + 1) * share + 1e-9) > Math.Floor(number * share + 1e-9);

    /// <summary>
    /// Returns a clock skew beyond the event contract's tolerance: 30 seconds to 6 hours ahead, or 6 minutes to 6 hours
    /// behind.
    /// </summary>
    static long Skew(ref Chance chance)
    {
        var ms = (long)Math.Clamp(chance.LogNormal(4 * 60_000, 1.2), 30_000, 6 * 3_600_000);
        return chance.Is(0.5) ? ms : -Math.Max(ms, 6 * 60_000);
    }
}

/// <summary>
/// A user's working hours, in local time. They have their own random stream, so that <see cref="Schedule"/> can
/// generate them without creating the user.
/// </summary>
/// <param name="ZoneMinutes">The UTC offset, which is positive east of Greenwich.</param>
/// <param name="FocusMinutes">The mean time between two short breaks.</param>
sealed record Habits(
    int ZoneMinutes,
    int StartMinute,
    double Hours,
    double FocusMinutes,
    DayOfWeek? Off,
    DayOfWeek? AlsoOff,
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

    public static Habits Draw(SimulationOptions options, int user)
    {
        var (chance, days) = (Chance.Of(options.Seed, Purpose.Habits, user), options.Days);
        var partTime = chance.Is(0.3);
        var start = (int)chance.Between(7 * 60, 10 * 60);
        var hours = partTime ? chance.Between(3, 5) : chance.Between(6.5, 8.5);
        DayOfWeek? off = partTime || chance.Is(0.1) ? chance.Pick(WorkDays) : null,
            alsoOff = partTime && chance.Is(0.4) ? chance.Pick(WorkDays) : null;
        // In a long simulation, some users join late or leave early.
        int first = 0,
            last = int.MaxValue;
        if (days > 30 && chance.Is(0.2))
            first = chance.Below(days * 3 / 4);
        else if (days > 30 && chance.Is(0.1))
            last = days - chance.Below(days * 3 / 4);
        var focus = 25 * Math.Pow(5, chance.Share());
        return new Habits(Zones[user % Zones.Length], start, hours, focus, off, alsoOff, first, last);
    }

    public bool WorksOn(DayOfWeek weekday, int day) =>
        WorkDays.Contains(weekday) && weekday != Off && weekday != AlsoOff && day >= FirstDay && day <= LastDay;
}
