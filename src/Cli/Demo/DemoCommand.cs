using System.Runtime.InteropServices;
using Pipeline.Cli.Demo.Shared;
using Pipeline.Cli.Hosts;
using Pipeline.Hosting.Lifetime;
using Pipeline.Hosting.Settings;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Cli.Demo;

/// <summary><c>pipeline demo</c>: runs Pipeline with a simulated team, and removes its data at exit.</summary>
static class DemoCommand
{
    public const string Name = "demo";

    const string ConnectionSetting = $"{PostgresOptions.Section}:{nameof(PostgresOptions.ConnectionString)}",
        ExampleAddress = "postgres://user:password@127.0.0.1:5432/postgres";

    /// <summary>The exit code that a shell reports after Ctrl-C.</summary>
    const int Interrupted = 130;

    static readonly Option<string> Postgres = new("--postgres")
    {
        HelpName = "ADDRESS",
        Description =
            "PostgreSQL's address, such as postgres://ada@127.0.0.1/postgres, with the password in PGPASSWORD. "
            + $"Default: the setting {ConnectionSetting}",
    };

    static readonly Option<int> Port = new("--port") { Description = "The console's port. Default: a free port" };

    static readonly Option<bool> Exit = new("--exit") { Description = "Exit after the summary" };

    public static Command Create(HostSettings settings)
    {
        var demo = new Command(
            Name,
            "Runs Pipeline with a simulated team until you press Ctrl-C. Needs only PostgreSQL"
        )
        {
            Options = { Postgres, Port, Exit },
        };
        demo.SetAction((parsed, _) => StartAsync(parsed, settings));
        return demo;
    }

    static async Task<int> StartAsync(ParseResult parsed, HostSettings settings)
    {
        var (address, port) = (parsed.GetValue(Postgres), parsed.GetValue(Port));
        var source = address is null ? ConnectionSetting : Postgres.Name;
        var postgres = new PostgresOptions
        {
            ConnectionString = address ?? settings.ReadSetting(ConnectionSetting) ?? "",
            // Allow extra time for a busy machine. Unlike a host, the demo doesn't retry the connection.
            ConnectTimeout = TimeSpan.FromSeconds(30),
        };
        if (FindUsageError(postgres, source, port) is { } error)
        {
            Console.Error.WriteLine($"pipeline demo: {TerminalText.Escape(Passwords.Hide(error))}");
            return CommandLine.UsageError;
        }

        // Handle signals so that the data is removed before exit. SIGHUP means that the terminal was closed.
        using var stopping = new CancellationTokenSource();
        using PosixSignalRegistration interrupt = StopOn(PosixSignal.SIGINT),
            terminate = StopOn(PosixSignal.SIGTERM),
            hangUp = StopOn(PosixSignal.SIGHUP);
        return await CommandErrors.RunAsync(
            "pipeline demo",
            e => PostgresErrors.Describe(e)?.Replace(ConnectionSetting, source, StringComparison.Ordinal),
            () => RunAsync(postgres, port, parsed.GetValue(Exit), stopping.Token)
        );

        PosixSignalRegistration StopOn(PosixSignal signal) => PosixSignalRegistration.Create(signal, context =>
            {
                context.Cancel = true;
                stopping.Cancel();
            });
    }

    static string? FindUsageError(PostgresOptions postgres, string source, int port)
    {
        if (port is < 0 or > ushort.MaxValue)
            return $"--port must be from 0 to {ushort.MaxValue}, not {port}.";
        if (string.IsNullOrWhiteSpace(postgres.ConnectionString))
            return $"PostgreSQL's address is missing. Pass --postgres or set Pipeline__Postgres__ConnectionString, for example to {ExampleAddress}";
        return postgres.Validate(new(postgres)).FirstOrDefault()?.ErrorMessage is { } error
            ? $"{error.Replace(nameof(postgres.ConnectionString), source, StringComparison.Ordinal).TrimEnd('.')}. Expected an address like {ExampleAddress}"
            : null;
    }

    static async Task<int> RunAsync(
        PostgresOptions postgres,
        int port,
        bool exitAfterSummary,
        CancellationToken cancellationToken
    )
    {
        await using var database = await DemoDatabase.CreateAsync(postgres, cancellationToken);
        Console.WriteLine(
            $"Using the database {TerminalText.Escape(database.Name)}. The demo's data is removed at exit."
        );
        await using var hosts = new DemoHosts(database.ConnectionString, cancellationToken);
        try
        {
            var (ingest, processors) = await hosts.StartAsync(port);
            var exitCode = await LoadAsync(ingest, hosts.Kafka, database, hosts.Stopping);
            if (exitAfterSummary || exitCode != CommandLine.Success)
                return exitCode;
            await DemoExamples.AddAsync(ingest, hosts.Kafka, hosts.Stopping);
            Console.WriteLine("To try other commands in a second terminal:");
            Console.WriteLine(
                $"  export INGEST_URL=http://{ingest.Authority} PROCESSORS_URL=http://{processors.Authority}"
            );
            Console.WriteLine($"Open the console in your browser: {new Uri(ingest, "console")}");
            Console.WriteLine("Press Ctrl-C to stop the demo and remove its data.");
            try
            {
                await DemoLiveEvents.SendAsync(ingest, hosts.Kafka, hosts.Stopping);
            }
            catch (Exception) when (hosts.Stopping.IsCancellationRequested)
            {
                // From here on, Ctrl-C is the normal way to exit.
            }
            return hosts.HasCrashed ? CommandLine.Failure : CommandLine.Success;
        }
        catch (Exception) when (hosts.Stopping.IsCancellationRequested)
        {
            // Print nothing, because a crashed host has already logged the cause.
            return hosts.HasCrashed ? CommandLine.Failure : Interrupted;
        }
    }

    static async Task<int> LoadAsync(
        Uri ingest,
        string kafka,
        DemoDatabase database,
        CancellationToken cancellationToken
    )
    {
        await using var conservation = new ConservationReader(database.ConnectionString);
        Console.WriteLine("Sending five simulated weeks of a small team …");
        var sent = await DemoSetup.SendAsync(kafka, cancellationToken);
        Console.WriteLine($"Waiting until all {sent} events are stored …");
        await DemoSetup.WaitAsync(
            "the events weren't stored",
            async () => (await conservation.ReadAsync(cancellationToken)).Outcomes >= sent,
            cancellationToken
        );
        Console.WriteLine();
        await DemoSetup.AddNamesAndPlansAsync(ingest, conservation, cancellationToken);
        Console.WriteLine();
        var exitCode = await DemoSummary.PrintAsync(ingest, conservation, TeamTable.MaxPeople, cancellationToken);
        await DemoJobs.PrintMedianAsync(kafka, cancellationToken);
        Console.WriteLine();
        return exitCode;
    }
}
