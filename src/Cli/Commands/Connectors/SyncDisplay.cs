using Pipeline.Hosting.Settings;
using Spectre.Console;

namespace Pipeline.Cli.Commands.Connectors;

/// <summary>Shows the progress of a connector's sync, as a bar on a terminal or as plain lines in a pipe.</summary>
static class SyncDisplay
{
    static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(0.5);

    /// <returns>The connector's status after the sync, or its current status with <c>--no-wait</c>.</returns>
    public static async Task<JsonNode> FollowAsync(
        ParseResult parsed,
        IngestApi api,
        JsonNode connector,
        CancellationToken cancellationToken
    )
    {
        var (name, isJson) = (Listing.Text(connector, "name"), parsed.GetValue(Listing.Json));
        if (parsed.GetValue(ConnectCommands.NoWait))
        {
            if (!isJson)
                Console.WriteLine(
                    TerminalText.Escape($"Ingest is syncing {name}. pipeline connect list shows the progress.")
                );
            return connector;
        }
        if (isJson)
            return await WaitAsync(api, name, _ => { }, cancellationToken);
        connector = Console.IsOutputRedirected
            ? await WaitWithLinesAsync(api, name, cancellationToken)
            : await WaitWithBarAsync(api, name, cancellationToken);
        WriteStatus(connector);
        var interval = Durations.Format(TimeSpan.FromSeconds((long)connector["interval_s"]!));
        var counts = connector["counts"]!;
        if (connector["error"] is null)
            Console.WriteLine(
                TerminalText.Escape(
                    $"Synced {name}: {FormatCount((long)counts["projects"]!, "project")}, {FormatCount((long)counts["tasks"]!, "task")}, "
                        + $"{(long)counts["to_do"]!:N0} to do. Ingest polls it every {interval}."
                )
            );
        else
            Console.Error.WriteLine("Ingest keeps retrying, and continues where it stopped.");
        return connector;
    }

    /// <summary>Returns success while a sync is pending, because any error is from an earlier sync.</summary>
    public static int GetExitCode(JsonNode connector) =>
        connector["error"] is null || (bool)connector["is_sync_pending"]! ? CommandLine.Success : CommandLine.Failure;

    /// <summary>Writes the progress, the warnings and the error to standard error.</summary>
    public static void WriteStatus(JsonNode connector)
    {
        var name = Listing.Text(connector, "name");
        if (connector["progress"] is { } progress)
            Console.Error.WriteLine(TerminalText.Escape($"{name}: {Describe(progress)}"));
        foreach (var warning in connector["warnings"]!.AsArray())
            Console.Error.WriteLine(TerminalText.Escape($"{name}: warning: {Listing.Text(warning, "detail")}"));
        if (connector["error"] is { } error)
            Console.Error.WriteLine(
                TerminalText.Escape($"{name}: error: {Listing.Text(error, "detail")} ({Listing.Text(error, "code")})")
            );
    }

    public static string FormatCount(long count, string noun) => $"{count:N0} {noun}{(count == 1 ? "" : "s")}";

    static string Describe(JsonNode progress) =>
        $"{Listing.Text(progress, "phase")}, {(long)progress["done"]!:N0} of {(long)progress["total"]!:N0} {Listing.Text(progress, "unit")}";

    /// <summary>Waits for the sync and prints a line for every 10% of each phase.</summary>
    static Task<JsonNode> WaitWithLinesAsync(IngestApi api, string name, CancellationToken cancellationToken)
    {
        var last = ("", 0L);
        return WaitAsync(
            api,
            name,
            progress =>
            {
                var step = (
                    Listing.Text(progress, "phase"),
                    (long)progress["done"]! * 10 / Math.Max(1, (long)progress["total"]!)
                );
                if (step != last)
                    Console.WriteLine(TerminalText.Escape($"{name}: {Describe(progress)}"));
                last = step;
            },
            cancellationToken
        );
    }

    static Task<JsonNode> WaitWithBarAsync(IngestApi api, string name, CancellationToken cancellationToken) =>
        AnsiConsole
            .Progress()
            .AutoClear(true)
            .Columns(new SpinnerColumn(), new ProgressBarColumn(), new PercentageColumn(), new TaskDescriptionColumn())
            .StartAsync(context =>
            {
                var bar = context.AddTask("starting");
                return WaitAsync(
                    api,
                    name,
                    progress =>
                    {
                        // Stay below 100%, because a finished bar can't restart and another phase may follow.
                        bar.Value = Math.Min(
                            99,
                            100.0 * (long)progress["done"]! / Math.Max(1, (long)progress["total"]!)
                        );
                        bar.Description = Markup.Escape(TerminalText.Escape(Describe(progress)));
                    },
                    cancellationToken
                );
            });

    static async Task<JsonNode> WaitAsync(
        IngestApi api,
        string name,
        Action<JsonNode> onProgress,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            var connector = await api.GetWithRetryAsync(ConnectCommands.GetPath(name), cancellationToken);
            if (!(bool)connector["is_sync_pending"]!)
                return connector;
            if (connector["progress"] is { } progress)
                onProgress(progress);
            await Task.Delay(PollInterval, cancellationToken);
        }
    }
}
