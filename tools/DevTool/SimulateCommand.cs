using Pipeline.Cli.Demo.Simulation;
using Pipeline.DevTool.Sending;

namespace Pipeline.DevTool;

/// <summary>Makes annotation work and sends it, writes it to a file, or only counts it.</summary>
static class SimulateCommand
{
    public const string Usage = """
        usage: ./dev simulate [OPTION…]

        Generates realistic annotation work and sends it to Pipeline. Project and user ids start with "sim-".

          option                default   meaning
          --users N             20        number of users
          --days D              14        number of days, ending at --until
          --rate R              120       events per user per hour of work
          --events N                      choose the rate that produces about N events
          --projects N                    number of projects; by default one per ten users, and at least two
          --until TIME          now       end of the simulated period, as an RFC 3339 time or a date
          --presence SHARE      1         fraction of working days on which each user works
          --seed S              1         the same seed, options and --until produce identical events
          --late SHARE          0         fraction of events that arrive more than five minutes late
          --duplicates SHARE    0         fraction of events that are sent twice
          --skew SHARE          0         fraction of users with a wrong clock, which also affects their send times
          --to http|topic       http      topic backdates the time of receipt; with http, all events are received now
          --url, --kafka                  addresses to use instead of those from ./dev up
          --topic NAME                    topic to use instead of efficiency.events
          --postgres URI                  wait until all events are stored in this database
          --speed N                       send N events per second (open loop); by default, as fast as they are accepted
          --count                         only print how many events there would be
          --out FILE.ndjson[.gz]          write the events to a file instead of sending them
        """;

    const int SpeedMax = 10_000_000;

    static readonly TimeSpan AnswersWithin = TimeSpan.FromSeconds(60);

    /// <summary>Options without a value.</summary>
    public static readonly string[] Flags = ["count", "help"];

    static readonly string[] Names =
    [
        "users",
        "days",
        "rate",
        "events",
        "seed",
        "projects",
        "until",
        "presence",
        "late",
        "duplicates",
        "skew",
        "to",
        "url",
        "kafka",
        "topic",
        "postgres",
        "speed",
        "count",
        "out",
        "help",
    ];

    public static async Task<int> Run(Arguments arguments, CancellationToken stop)
    {
        if (arguments.Has("help") || arguments.Words.Contains("-h"))
        {
            Console.WriteLine(Usage);
            return 0;
        }
        arguments.OnlyNamed(Names);
        var options = OptionsOf(arguments);
        var tally = new SendCounts();
        var pace = new SendPacer(
            arguments.Has("speed") ? arguments.Decimal("speed", 0, 0, SpeedMax, above: true) : null
        );
        var events = tally.Track(new SimulatedWork(options).Events());
        if (arguments.Has("count"))
            Exhaust(events, stop);
        else if (arguments.Find("out") is { } path)
            Write(events, path, stop);
        else
            return await SendAndWait(arguments, events, options, (pace, tally), stop);
        return Print(options, tally, pace.Elapsed, sends: false);
    }

    static async Task<int> SendAndWait(
        Arguments arguments,
        IEnumerable<SimulatedEvent> events,
        SimulationOptions options,
        (SendPacer Pace, SendCounts Tally) run,
        CancellationToken stop
    )
    {
        var (pace, tally) = run;
        await using var storage = await SimulationStorage.Begin(arguments, stop);
        try
        {
            await Send(arguments, events, options.Seed, pace, tally, stop);
        }
        catch (Exception) when (tally.Accepted + tally.Rejected > 0)
        {
            // Whatever ends it, also Ctrl-C: what was sent until then was sent.
            Print(options, tally, pace.Elapsed, sends: true);
            throw;
        }
        var code = Print(options, tally, pace.Elapsed, sends: true);
        if (tally.Accepted == 0)
            return code;
        if (storage is null)
            Console.WriteLine("the events will be stored within seconds; statistics are incomplete until then");
        else
            await storage.Wait(tally, stop);
        if (arguments.Has("url"))
            Console.WriteLine($"try: {SimulationStorage.Example(arguments.Url("url"), tally.AnyUser)}");
        return code;
    }

    static SimulationOptions OptionsOf(Arguments arguments)
    {
        var defaults = new SimulationOptions { Until = default };
        var options = new SimulationOptions
        {
            Users = arguments.Number("users", defaults.Users, 1, SimulationOptions.MaxUsers),
            Days = arguments.Number("days", defaults.Days, 1, SimulationOptions.MaxDays),
            Rate = arguments.Decimal("rate", defaults.Rate, 0, SimulationOptions.MaxRate, above: true),
            Seed = arguments.Number("seed", defaults.Seed),
            Projects = arguments.Number("projects", defaults.Projects, 0, SimulationOptions.MaxUsers),
            // Whole seconds, so that the line that repeats the run can say it.
            Until = DateTimeOffset.FromUnixTimeSeconds(
                arguments.Time("until", TimeProvider.System.GetUtcNow()).ToUnixTimeSeconds()
            ),
            Presence = arguments.Decimal("presence", defaults.Presence, 0, 1, above: true),
            LateShare = arguments.Decimal("late", defaults.LateShare, 0, 1),
            DuplicateShare = arguments.Decimal("duplicates", defaults.DuplicateShare, 0, 1),
            SkewShare = arguments.Decimal("skew", defaults.SkewShare, 0, 1),
        };
        if (options.ValidationError is { } fault)
            throw new UsageException(fault);
        if (!arguments.Has("events"))
            return options;
        if (arguments.Has("rate"))
            throw new UsageException("specify either --events or --rate, not both");
        var most = Math.Min(int.MaxValue, SimulationOptions.MaxRate / options.WithEvents(1).Rate);
        return options.WithEvents(arguments.Number("events", 0, 1, (int)most));
    }

    static void Write(IEnumerable<SimulatedEvent> events, string path, CancellationToken stop)
    {
        try
        {
            EventsByFile.Write(events, path, stop);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new FailureException($"cannot write to --out {path}: {e.Message}");
        }
    }

    static void Exhaust(IEnumerable<SimulatedEvent> events, CancellationToken stop)
    {
        foreach (var _ in events)
            stop.ThrowIfCancellationRequested();
    }

    static async Task Send(
        Arguments arguments,
        IEnumerable<SimulatedEvent> events,
        int seed,
        SendPacer pace,
        SendCounts tally,
        CancellationToken stop
    )
    {
        switch (arguments.Text("to", "http"))
        {
            case "topic":
                await KafkaEventSender.SendAsync(
                    events,
                    Address(arguments, "kafka", "KAFKA"),
                    arguments.Text("topic", Contracts.Topics.EfficiencyEvents),
                    pace,
                    tally,
                    stop
                );
                break;
            case "http":
                _ = Address(arguments, "url", "INGEST_URL");
                using (var http = new HttpClient { BaseAddress = arguments.Url("url"), Timeout = AnswersWithin })
                {
                    var ingest = new IngestClient(http, Console.Error.WriteLine);
                    await new EventsByHttp(ingest, pace, tally, seed).Send(events, stop);
                }
                break;
            case var other:
                throw new UsageException($"--to must be http or topic, not {other}");
        }
    }

    static string Address(Arguments arguments, string name, string variable) =>
        arguments.Find(name)
        ?? throw new FailureException(
            $"there is no address to send to. Run ./dev up first, or set {variable} or --{name} to an address"
        );

    static int Print(SimulationOptions options, SendCounts tally, TimeSpan elapsed, bool sends)
    {
        if (sends)
            tally.PrintSent();
        else
            tally.PrintGenerated();
        var what = sends
            ? $"{tally.Generated} sent, {tally.Accepted} accepted, {tally.Rejected} rejected"
            : $"{tally.Generated} events";
        Console.WriteLine(
            $"{what} in {elapsed.TotalSeconds:0.0} s ({tally.Generated / elapsed.TotalSeconds:0}/s), {options.ProjectCount} projects, {options.Rate:0.##} events per hour of work"
        );
        Console.WriteLine(
            $"seed {options.Seed}, until {options.Until:yyyy-MM-dd'T'HH:mm:ss'Z'}: to repeat this run, use --seed {options.Seed} --until {options.Until:yyyy-MM-dd'T'HH:mm:ss'Z'}"
        );
        return sends && tally.Accepted != tally.Generated ? 1 : 0;
    }
}
