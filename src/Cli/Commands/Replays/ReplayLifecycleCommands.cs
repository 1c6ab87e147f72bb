namespace Pipeline.Cli.Commands.Replays;

/// <summary><c>pipeline replay promote</c>, <c>rollback</c> and <c>discard</c>.</summary>
static class ReplayLifecycleCommands
{
    static readonly ReplayResource Resource = ReplayCommands.Resource;

    static readonly Option<bool> Force =
            new("--force") { Description = "Proceed no matter how much the replay differs from the live data" },
        Yes = new("--yes") { Description = "Do not ask for confirmation" },
        WaitForPoints =
            new("--wait")
            {
                Description =
                    "Wait for the replay to catch up first, and afterwards until the InfluxDB points are rewritten",
            },
        WaitForRemoval = new("--wait") { Description = "Wait until the replay's data is deleted" };

    public static Command CreatePromote()
    {
        var promote = new Command(
            "promote",
            "Makes a replay the live revision. The replaced revision is kept for seven days. Example: pipeline replay promote longer"
        )
        {
            Arguments = { ReplayCommands.Name },
            Options = { Force, WaitForPoints, Yes, IngestApi.Url, Listing.Json },
        };
        return promote.WithApiAction(
            (parsed, api, cancellationToken) =>
                PromoteAsync(
                    parsed,
                    api,
                    parsed.GetValue(ReplayCommands.Name)!,
                    parsed.GetValue(Force),
                    cancellationToken
                )
        );
    }

    public static Command CreateRollback()
    {
        var nameArgument = new Argument<string?>("NAME")
        {
            Description = "The replaced revision to restore. Default: the most recently replaced one",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var rollback = new Command("rollback", "Makes a replaced revision live again, no matter how much it differs")
        {
            Arguments = { nameArgument },
            Options = { WaitForPoints, Yes, IngestApi.Url, Listing.Json },
        };
        return rollback.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                var replaced = (await Resource.ListAsync(api, cancellationToken))
                    .Where(r =>
                        (string?)r!["state"] == "running"
                        && (string?)r["replaced_at"] is not null
                        && (bool?)r["is_rolled_back"] != true
                        && (parsed.GetValue(nameArgument) is not { } name || (string?)r["name"] == name)
                    )
                    .MaxBy(r => (string?)r!["replaced_at"], StringComparer.Ordinal);
                return replaced is null
                    ? throw new CommandFailedException(
                        "there is no replaced revision to roll back to. To apply a replay that was rolled back, use pipeline replay promote"
                    )
                    : await PromoteAsync(parsed, api, (string)replaced["name"]!, isForced: true, cancellationToken);
            }
        );
    }

    static async Task<int> PromoteAsync(
        ParseResult parsed,
        IngestApi api,
        string name,
        bool isForced,
        CancellationToken cancellationToken
    )
    {
        if (!Confirm(parsed, $"{name} will replace the live revision."))
            return CommandLine.Failure;
        var shouldWait = parsed.GetValue(WaitForPoints);
        var live = await RequestPromotionAsync(api, name, isForced, shouldWait, cancellationToken);
        if ((string?)live["notice"] is { } notice)
            Console.Error.WriteLine($"pipeline: {notice}");
        return Resource.Show(parsed, shouldWait ? await WaitForPointsAsync(api, live, cancellationToken) : live);
    }

    static async Task<JsonNode> RequestPromotionAsync(
        IngestApi api,
        string name,
        bool isForced,
        bool shouldWait,
        CancellationToken cancellationToken
    )
    {
        var (lastError, reportedError) = ("", "");
        while (true)
            try
            {
                return await api.PostAsync(
                    $"{Resource.GetPath(name)}/promotion",
                    isForced ? [new("force", "true")] : [],
                    cancellationToken
                );
            }
            catch (CommandFailedException e) when (shouldWait && e.RetryAfter is not null)
            {
                // The message includes the replay's lag, so a repeated message indicates a stall. Report it once.
                if (e.Message == lastError && lastError != reportedError)
                    Console.Error.WriteLine(
                        $"pipeline: the promotion of {name} is still waiting: {TerminalText.Escape(reportedError = lastError)}"
                    );
                lastError = e.Message;
                await Task.Delay(e.RetryAfter.Value, cancellationToken);
                var replay = await ReplayCommands.WaitAsync(
                    api,
                    Uri.EscapeDataString(name),
                    untilCaughtUp: true,
                    cancellationToken
                );
                // The promotion may have committed before its request failed.
                if ((string?)replay["state"] == "live")
                    return replay;
            }
    }

    /// <summary>Waits while a rewrite of the InfluxDB points is pending or running. Prints each new error.</summary>
    static async Task<JsonNode> WaitForPointsAsync(IngestApi api, JsonNode live, CancellationToken cancellationToken)
    {
        var reportedError = "";
        if ((string?)live["points"] is "waiting" or "writing")
            Console.Error.WriteLine(
                "pipeline: the revision is live. The rewrite of its InfluxDB points starts about a minute after the promotion, takes minutes per million events, and continues if you press Ctrl-C."
            );
        while ((string?)live["state"] == "live" && (string?)live["points"] is "waiting" or "writing")
        {
            if (Listing.Text(live, "points_from") is { Length: > 0 } from)
                ReplayResource.ShowProgress($"The points are rewritten back to {from}");
            if ((string?)live["error"] is { } error && error != reportedError)
                Console.Error.WriteLine(
                    $"pipeline: the revision is live, but its InfluxDB points are not rewritten yet: {TerminalText.Escape(reportedError = error)}"
                );
            await Task.Delay(ReplayResource.PollInterval, cancellationToken);
            live = await api.GetWithRetryAsync(Resource.GetPath((string)live["name"]!), cancellationToken);
        }
        return (string?)live["state"] == "live"
            ? live
            : throw new CommandFailedException(
                $"{Listing.Text(live, "name")} was promoted, but another revision has replaced it since"
            );
    }

    public static Command CreateDiscard()
    {
        var discard = new Command("discard", "Stops a replay and deletes its data")
        {
            Arguments = { ReplayCommands.Name },
            Options = { WaitForRemoval, Yes, IngestApi.Url, Listing.Json },
        };
        return discard.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                var name = parsed.GetValue(ReplayCommands.Name)!;
                if (!Confirm(parsed, $"The data of replay {name} will be deleted."))
                    return CommandLine.Failure;
                var exitCode = Resource.Show(parsed, await api.DeleteAsync(Resource.GetPath(name), cancellationToken));
                while (parsed.GetValue(WaitForRemoval) && await FindAsync(api, name, cancellationToken) is { } replay)
                    if ((string?)replay["error"] is { } error)
                        throw new CommandFailedException($"replay {name} is not deleted yet: {error}");
                    else
                        await Task.Delay(ReplayResource.PollInterval, cancellationToken);
                return exitCode;
            }
        );
    }

    static async Task<JsonNode?> FindAsync(IngestApi api, string name, CancellationToken cancellationToken) =>
        (await Resource.ListAsync(api, cancellationToken)).FirstOrDefault(r => (string?)r!["name"] == name);

    /// <summary>Asks for confirmation on a terminal. Scripts with redirected input proceed without a prompt.</summary>
    static bool Confirm(ParseResult parsed, string warning)
    {
        if (parsed.GetValue(Yes) || Console.IsInputRedirected)
            return true;
        Console.Error.Write($"{TerminalText.Escape(warning)} Continue? [y/N] ");
        return Console.ReadLine()?.Trim().ToLowerInvariant() is "y" or "yes";
    }
}
