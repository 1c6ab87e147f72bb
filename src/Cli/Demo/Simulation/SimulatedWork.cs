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
        _options = options.Fault is { } fault ? throw new UsageException(fault) : options;

    public static byte[] UserId(int user) => Annotator.IdOf(user);

    /// <summary>
    /// Returns all events, including duplicates. The buffer is reused for each day, so copy an event's bytes to keep
    /// them.
    /// </summary>
    public IEnumerable<SimulatedEvent> Events()
    {
        var projects = Enumerable
            .Range(0, _options.ProjectCount)
            .Select(number => new Project(_options.Seed, number))
            .ToArray();
        var users = Enumerable
            .Range(0, _options.Users)
            .Select(number => Annotator.Draw(_options, number, projects))
            .ToArray();
        var log = new DayLog(_options);
        var desk = new Desk(_options, log);
        var work = new TaskWork(desk);
        for (var (day, end) = Schedule.Days(_options); day < end; day++)
        {
            log.Clear();
            foreach (var user in users)
                if (desk.Open(user, day))
                    work.Day();
            foreach (var e in log.InOrder())
                yield return e;
        }
    }
}
