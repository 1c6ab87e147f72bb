using Pipeline.Cli.Demo.Shared;

namespace Pipeline.Cli.Demo.Simulation;

/// <summary>
/// Generates realistic events for an annotation team. Each user's actions are random, but depend on unfinished tasks
/// and review results. Events are returned day by day, and in arrival order within a day. Consecutive days can overlap,
/// because users are in different time zones.
/// </summary>
/// <example><c>foreach (var e in new SimulatedWork(new() { Users = 2000, Days = 365, Until = until
/// }.WithEvents(5_000_000)).Events()) Send(e.Bytes);</c></example>
sealed class SimulatedWork
{
    /// <summary>The application that the simulated events claim to come from.</summary>
    public const string Tracker = "sim-tracker",
        TrackerVersion = "2.5.0";

    readonly SimulationOptions _options;

    public SimulatedWork(SimulationOptions options) =>
        _options = options.ValidationError is { } error ? throw new UsageException(error) : options;

    public static byte[] UserId(int user) => Annotator.IdOf(user);

    /// <summary>
    /// Returns all events, including duplicates. Copy an event's bytes to keep them, because the next day's events
    /// overwrite them.
    /// </summary>
    public IEnumerable<SimulatedEvent> Events()
    {
        var projects = Enumerable
            .Range(0, _options.ProjectCount)
            .Select(number => new Project(_options.Seed, number))
            .ToArray();
        var users = Enumerable
            .Range(0, _options.Users)
            .Select(number => Annotator.Generate(_options, number, projects))
            .ToArray();
        var buffer = new DayBuffer(_options);
        var workday = new Workday(_options, buffer);
        var simulator = new TaskSimulator(workday);
        for (var (day, end) = Schedule.GetDayRange(_options); day < end; day++)
        {
            buffer.Clear();
            foreach (var user in users)
                if (workday.TryStart(user, day))
                    simulator.RunDay();
            foreach (var e in buffer.InArrivalOrder())
                yield return e;
        }
    }
}
