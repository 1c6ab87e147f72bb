using System.CommandLine;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Cli.Api;

namespace Pipeline.Cli.Commands.DeadLetters;

/// <summary><c>pipeline dlq redrive</c> and <c>discard</c>: act on all dead letters that match a filter.</summary>
static class DeadLetterEffects
{
    /// <summary>The API's limit on dead letters per request.</summary>
    const int PartMax = 500;

    /// <summary>The limit for each request. By default, the attempts are 2 seconds apart.</summary>
    const int TriesMax = 60;

    static readonly TimeSpan Soon = TimeSpan.FromSeconds(2);

    static readonly Option<bool> All = new("--all")
    {
        Description = "Select all open dead letters. Required if you specify no filter",
    };

    static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "Show what would happen to each dead letter without changing anything",
    };

    static readonly Option<bool> Yes = new("--yes") { Description = "Do not ask for confirmation" };

    static readonly Option<int?> Limit = new("--limit")
    {
        Description = "The maximum number of dead letters, oldest first",
    };

    static readonly Option<int?> Rate = new("--rate") { Description = "The maximum number of dead letters per second" };

    static readonly Option<string> Patch = new("--patch")
    {
        Description =
            "A JSON Patch to apply to each event, such as '[{\"op\":\"remove\",\"path\":\"/data/x\"}]', or @FILE",
    };

    public static Command MakeRedrive() =>
        Make(
            "redrive",
            "Sends the events of the selected dead letters again. Example: pipeline dlq redrive --reason missing_field --patch @fix.json --dry-run",
            Rate,
            Patch
        );

    public static Command MakeDiscard() =>
        Make(
            "discard",
            "Closes the selected dead letters without storing their events. Example: pipeline dlq discard --tenant test --days 7"
        );

    static Command Make(string name, string description, params Option[] own)
    {
        var command = new Command(name, description);
        DeadLetterCommands.AddFilters(command);
        foreach (var option in (Option[])[All, Limit, .. own, DryRun, Yes])
            command.Options.Add(option);
        foreach (var number in (Option<int?>[])[Limit, Rate])
            if (command.Options.Contains(number))
                command.Validators.Add(given =>
                {
                    if (given.GetValue(number) < 1)
                        given.AddError($"{number.Name} must be at least 1");
                });
        command.SetAction((parsed, stop) => RunAsync(name, parsed, stop));
        return command;
    }

    static async Task<int> RunAsync(string name, ParseResult parsed, CancellationToken stop)
    {
        var filter = DeadLetterCommands.Given(parsed).FindAll(f => f.Value is not null);
        if (!parsed.GetValue(All) && filter.TrueForAll(f => f.Key == "state"))
            return Wrong("specify a filter to select dead letters, or use --all");
        JsonNode? patch = null;
        if (parsed.CommandResult.Command.Options.Contains(Patch) && parsed.GetValue(Patch) is { } given)
            try
            {
                patch = JsonNode.Parse(given is ['@', .. var file] ? await File.ReadAllTextAsync(file, stop) : given);
            }
            catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
            {
                return Wrong($"--patch: {e.Message}");
            }
        if (
            patch is not JsonArray
            && parsed.CommandResult.Command.Options.Contains(Patch)
            && parsed.GetValue(Patch) is not null
        )
            return Wrong("--patch: must be a JSON array of patch operations");
        var isDryRun = parsed.GetValue(DryRun);
        if (!isDryRun && !parsed.GetValue(Yes) && Console.IsInputRedirected)
            return Wrong("cannot ask for confirmation because the input is not a terminal. Add --yes to confirm");
        var body = new JsonObject { ["dry_run"] = isDryRun };
        if (patch is not null)
            body["patch"] = patch;
        return await IngestApi.AskAsync(parsed, async api =>
        {
            if (!isDryRun && !parsed.GetValue(Yes) && !await AgreedAsync(api, name, filter, parsed, stop))
                return CommandLine.Refused;
            return await EachAsync(api, name, filter, body, parsed, stop);
        });
    }

    static async Task<bool> AgreedAsync(
        IngestApi api,
        string name,
        List<KeyValuePair<string, string?>> filter,
        ParseResult parsed,
        CancellationToken stop
    )
    {
        var answer = await api.GetAsync($"{DeadLetterCommands.Path}/groups", [.. filter, new("limit", "500")], stop);
        var count = answer["groups"]!.AsArray().Sum(g => (long)g!["count"]!);
        var more = (bool)answer["more"]! ? "more than " : "";
        Console.Error.Write($"{name} {more}{Math.Min(count, parsed.GetValue(Limit) ?? count)} dead letters? [y/N] ");
        return Console.ReadLine()?.Trim() is "y" or "Y" or "yes";
    }

    /// <summary>Processes the dead letters one page at a time, because there may be millions.</summary>
    static async Task<int> EachAsync(
        IngestApi api,
        string name,
        List<KeyValuePair<string, string?>> filter,
        JsonObject body,
        ParseResult parsed,
        CancellationToken stop
    )
    {
        var listing = new OutcomeListing(parsed.GetValue(Listing.Json));
        var rate = parsed.CommandResult.Command.Options.Contains(Rate) ? parsed.GetValue(Rate) : null;
        var left = parsed.GetValue(Limit) ?? int.MaxValue;
        string? cursor = null;
        while (true)
        {
            var began = TimeProvider.System.GetTimestamp();
            // With --rate, a page has at most one second's worth of dead letters.
            var limit = Math.Min(left, Math.Min(rate ?? PartMax, PartMax));
            List<KeyValuePair<string, string?>> query = [.. filter, new("limit", $"{limit}")];
            if (cursor is not null)
                query.Add(new("cursor", cursor));
            JsonNode part;
            try
            {
                part = await PostAsync(api, $"{DeadLetterCommands.Path}/{name}", query, body, stop);
            }
            catch when (cursor is not null)
            {
                // Report the pages that were processed before the failure.
                listing.End();
                throw;
            }
            var outcomes = part["outcomes"]!.AsArray();
            listing.Write(outcomes);
            left -= outcomes.Count;
            cursor = (string?)part["next_cursor"];
            if (cursor is null || left == 0)
                return listing.End() ? CommandLine.Done : CommandLine.Refused;
            var early =
                TimeSpan.FromSeconds(outcomes.Count / (rate ?? double.PositiveInfinity))
                - TimeProvider.System.GetElapsedTime(began);
            if (early > TimeSpan.Zero)
                await Task.Delay(early, stop);
        }
    }

    /// <summary>Retries the request, so that a brief outage or back-pressure doesn't abort a long redrive.</summary>
    static async Task<JsonNode> PostAsync(
        IngestApi api,
        string path,
        List<KeyValuePair<string, string?>> query,
        JsonObject body,
        CancellationToken stop
    )
    {
        for (var tries = 1; ; tries++)
            try
            {
                return await api.PostAsync(path, query, JsonContent.Create(body), stop);
            }
            catch (RefusedException e) when (e.RetryAfter is not null && tries < TriesMax)
            {
                await Task.Delay(e.RetryAfter.Value, stop);
            }
            // After the first page, retry connection errors too. Redriving a dead letter twice stores no duplicate.
            catch (HttpRequestException) when (query.Exists(p => p.Key == "cursor") && tries < TriesMax)
            {
                await Task.Delay(Soon, stop);
            }
    }

    static int Wrong(string why)
    {
        Console.Error.WriteLine($"pipeline: {Shown.Line(why)}");
        return CommandLine.WrongUsage;
    }
}
