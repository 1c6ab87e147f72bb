using System.CommandLine;
using System.Text.Json.Nodes;
using Pipeline.Cli.Api;

namespace Pipeline.Cli.Commands.Replays;

/// <summary>
/// <c>pipeline replay promote</c>, <c>rollback</c> and <c>discard</c>: change the live revision or delete a replay.
/// </summary>
static class ReplayEffects
{
    const string Path = ReplayCommands.Path;

    static readonly TimeSpan Look = TimeSpan.FromSeconds(1);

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

    public static Command MakePromote()
    {
        var promote = new Command(
            "promote",
            "Makes a replay the live revision. The replaced revision is kept for seven days. Example: pipeline replay promote longer"
        )
        {
            Arguments = { ReplayCommands.Name },
            Options = { Force, WaitForPoints, Yes, IngestApi.Url, Listing.Json },
        };
        promote.SetAction(
            (parsed, stop) =>
                IngestApi.AskAsync(parsed, api =>
                    PromoteAsync(parsed, api, parsed.GetValue(ReplayCommands.Name)!, parsed.GetValue(Force), stop)
                )
        );
        return promote;
    }

    public static Command MakeRollback()
    {
        var named = new Argument<string?>("NAME")
        {
            Description = "The replaced revision to restore. Default: the most recently replaced one",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var rollback = new Command("rollback", "Makes a replaced revision live again, no matter how much it differs")
        {
            Arguments = { named },
            Options = { Force, WaitForPoints, Yes, IngestApi.Url, Listing.Json },
        };
        rollback.SetAction((parsed, stop) => IngestApi.AskAsync(parsed, async api =>
                {
                    var replaced = (await api.GetAsync(Path, [], stop))["replays"]!
                        .AsArray()
                        .Where(r =>
                            (string?)r!["state"] == "running"
                            && (string?)r["replaced_at"] is not null
                            && (parsed.GetValue(named) is not { } name || (string?)r["name"] == name)
                        )
                        .MaxBy(r => (string?)r!["replaced_at"], StringComparer.Ordinal);
                    return replaced is null
                        ? throw new RefusedException("there is no replaced revision to roll back to")
                        : await PromoteAsync(parsed, api, (string)replaced["name"]!, isForced: true, stop);
                }));
        return rollback;
    }

    static async Task<int> PromoteAsync(
        ParseResult parsed,
        IngestApi api,
        string name,
        bool isForced,
        CancellationToken stop
    )
    {
        if (!IsMeant(parsed, $"{name} will replace the live revision."))
            return CommandLine.Refused;
        var (isWaiting, last, said) = (parsed.GetValue(WaitForPoints), "", "");
        while (true)
            try
            {
                var live = await api.PostAsync(
                    $"{Path}/{Uri.EscapeDataString(name)}/promotion",
                    isForced ? [new("force", "true")] : [],
                    new ByteArrayContent([]),
                    stop
                );
                return ReplayCommands.Show(parsed, isWaiting ? await FollowedAsync(api, live, stop) : live);
            }
            catch (RefusedException e) when (isWaiting && e.RetryAfter is not null)
            {
                // The message includes the replay's lag, so a repeated message indicates a stall. Report it once.
                if (e.Message == last && last != said)
                    Console.Error.WriteLine(
                        $"pipeline: the promotion of {name} is still waiting: {Shown.Line(said = last)}"
                    );
                last = e.Message;
                await Task.Delay(e.RetryAfter.Value, stop);
                await ReplayCommands.BegunAsync(api, Uri.EscapeDataString(name), isWhole: true, stop);
            }
    }

    /// <summary>
    /// Waits while the rewrite of the InfluxDB points is pending, and prints its error when it changes.
    /// </summary>
    static async Task<JsonNode> FollowedAsync(IngestApi api, JsonNode live, CancellationToken stop)
    {
        var said = "";
        while ((string?)live["state"] == "live" && (string?)live["points"] is "waiting" or "writing")
        {
            if ((string?)live["error"] is { } error && error != said)
                Console.Error.WriteLine(
                    $"pipeline: the revision is live, but its InfluxDB points are not rewritten yet: {Shown.Line(said = error)}"
                );
            await Task.Delay(Look, stop);
            live = await api.GetAsync($"{Path}/{Uri.EscapeDataString((string)live["name"]!)}", [], stop);
        }
        return (string?)live["state"] == "live"
            ? live
            : throw new RefusedException(
                $"{Listing.Text(live, "name")} was promoted, but another revision has replaced it since"
            );
    }

    public static Command MakeDiscard()
    {
        var discard = new Command("discard", "Stops a replay and deletes its data")
        {
            Arguments = { ReplayCommands.Name },
            Options = { WaitForRemoval, Yes, IngestApi.Url, Listing.Json },
        };
        discard.SetAction((parsed, stop) => IngestApi.AskAsync(parsed, async api =>
                {
                    var name = parsed.GetValue(ReplayCommands.Name)!;
                    if (!IsMeant(parsed, $"The data of replay {name} will be deleted."))
                        return CommandLine.Refused;
                    var ended = ReplayCommands.Show(parsed, await api.DeleteAsync(ReplayCommands.Of(parsed), stop));
                    while (parsed.GetValue(WaitForRemoval) && await FindAsync(api, name, stop) is { } left)
                        if ((string?)left["error"] is { } error)
                            throw new RefusedException($"replay {name} is not deleted yet: {error}");
                        else
                            await Task.Delay(Look, stop);
                    return ended;
                }));
        return discard;
    }

    static async Task<JsonNode?> FindAsync(IngestApi api, string name, CancellationToken stop) =>
        (await api.GetAsync(Path, [], stop))["replays"]!.AsArray().FirstOrDefault(r => (string?)r!["name"] == name);

    /// <summary>Asks for confirmation on a terminal. Scripts with redirected input proceed without a prompt.</summary>
    static bool IsMeant(ParseResult parsed, string effect)
    {
        if (parsed.GetValue(Yes) || Console.IsInputRedirected)
            return true;
        Console.Error.Write($"{Shown.Line(effect)} Continue? [y/N] ");
        return Console.ReadLine()?.Trim().ToLowerInvariant() is "y" or "yes";
    }
}
