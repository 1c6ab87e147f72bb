using System.Text;
using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.DevTool;

/// <summary>After a simulation: waits until PostgreSQL has all of it, because figures are partial until then.</summary>
sealed class SimulationStorage : IAsyncDisposable
{
    /// <summary>Without any progress.</summary>
    static readonly TimeSpan GivesUpAfter = TimeSpan.FromSeconds(60);

    readonly ConservationReader _books;
    readonly LogEnds _log;
    readonly string _kafka;
    List<LogEnd> _endsBefore = [];
    ConservationSnapshot _before = ConservationSnapshot.Empty;

    SimulationStorage(Arguments arguments)
    {
        _kafka = arguments.Text("kafka");
        _books = arguments.OpenBooks();
        _log = new LogEnds(_kafka, _books.Topic);
    }

    /// <summary>To be called before anything is sent. Null without <c>--postgres</c>.</summary>
    public static async Task<SimulationStorage?> Begin(Arguments arguments, CancellationToken stop)
    {
        if (!arguments.Has("postgres"))
            return null;
        var storage = new SimulationStorage(arguments);
        storage._before = await storage._books.ReadAsync(stop);
        storage._endsBefore = storage._log.Read();
        return storage;
    }

    public async Task Wait(SendCounts tally, CancellationToken stop)
    {
        var ends = _log.Read();
        if (ends.Sum(end => end.High) - _endsBefore.Sum(end => end.High) < tally.Accepted)
        {
            Console.WriteLine(
                $"cannot check that the events are stored, because they were not sent to the Kafka at {_kafka}"
            );
            return;
        }
        Console.WriteLine("waiting until all events are stored …");
        var patience = new Patience(GivesUpAfter, TimeProvider.System);
        var seen = await new Arrival(_books, _log) { UpTo = ends, Say = Console.Error.WriteLine }.Wait(patience, stop);
        foreach (var partition in seen.Behind)
            Console.WriteLine(partition);
        if (seen.Missing is { } missing)
            throw new FailureException(
                $"some events are not stored, and there was no progress for {patience.Limit.TotalSeconds:0} s: {missing}"
            );
        Console.WriteLine($"all events have arrived in PostgreSQL: {seen.Balance!.FormatOutcomes(_before)}");
    }

    /// <summary>A call that shows something of what was sent.</summary>
    public static string Example(Uri ingest, int user) =>
        $"curl -s '{new Uri(ingest, $"/api/v1/events/stats/{Encoding.UTF8.GetString(SimulatedWork.UserId(user))}")}'";

    public ValueTask DisposeAsync()
    {
        _log.Dispose();
        return _books.DisposeAsync();
    }
}
