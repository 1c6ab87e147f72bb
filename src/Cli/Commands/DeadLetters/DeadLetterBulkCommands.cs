namespace Pipeline.Cli.Commands.DeadLetters;

/// <summary><c>pipeline dlq redrive</c> and <c>discard</c>: act on all dead letters that match a filter.</summary>
static class DeadLetterBulkCommands
{
    /// <summary>The API's limit on dead letters per request.</summary>
    const int MaxPageSize = 500;

    const int MaxAttemptsPerPage = 60;

    static readonly TimeSpan ConnectionRetryDelay = TimeSpan.FromSeconds(2);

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

    public static Command CreateRedrive() =>
        Create(
            "redrive",
            "Sends the events of the selected dead letters again. Example: pipeline dlq redrive --reason missing_field --patch @fix.json --dry-run",
            Rate,
            Patch
        );

    public static Command CreateDiscard() =>
        Create(
            "discard",
            "Closes the selected dead letters without storing their events. Example: pipeline dlq discard --tenant test --days 7"
        );

    static Command Create(string name, string description, params Option[] extraOptions)
    {
        var command = new Command(name, description);
        DeadLetterCommands.AddFilters(command);
        foreach (var option in (Option[])[All, Limit, .. extraOptions, DryRun, Yes])
            command.Options.Add(option);
        foreach (var numberOption in (Option<int?>[])[Limit, Rate])
            if (command.Options.Contains(numberOption))
                command.Validators.Add(result =>
                {
                    if (result.GetValue(numberOption) < 1)
                        result.AddError($"{numberOption.Name} must be at least 1");
                });
        command.SetAction((parsed, cancellationToken) => RunAsync(name, parsed, cancellationToken));
        return command;
    }

    static async Task<int> RunAsync(string name, ParseResult parsed, CancellationToken cancellationToken)
    {
        var filter = DeadLetterCommands.ReadFilters(parsed).FindAll(f => f.Value is not null);
        if (!parsed.GetValue(All) && filter.TrueForAll(f => f.Key == "state"))
            return ReportUsageError("specify a filter to select dead letters, or use --all");
        JsonNode? patch = null;
        if (parsed.CommandResult.Command.Options.Contains(Patch) && parsed.GetValue(Patch) is { } text)
            try
            {
                patch = JsonNode.Parse(
                    text is ['@', .. var file] ? await File.ReadAllTextAsync(file, cancellationToken) : text
                );
            }
            catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
            {
                return ReportUsageError($"--patch: {e.Message}");
            }
        if (
            patch is not JsonArray
            && parsed.CommandResult.Command.Options.Contains(Patch)
            && parsed.GetValue(Patch) is not null
        )
            return ReportUsageError("--patch: must be a JSON array of patch operations");
        var isDryRun = parsed.GetValue(DryRun);
        if (!isDryRun && !parsed.GetValue(Yes) && Console.IsInputRedirected)
            return ReportUsageError(
                "cannot ask for confirmation because the input is not a terminal. Add --yes to confirm"
            );
        var body = new JsonObject { ["dry_run"] = isDryRun };
        if (patch is not null)
            body["patch"] = patch;
        return await IngestApi.RunAsync(parsed, async api =>
        {
            if (!isDryRun && !parsed.GetValue(Yes) && !await ConfirmAsync(api, name, filter, parsed, cancellationToken))
                return CommandLine.Failure;
            return await ProcessPagesAsync(api, name, filter, body, parsed, cancellationToken);
        });
    }

    static async Task<bool> ConfirmAsync(
        IngestApi api,
        string name,
        List<KeyValuePair<string, string?>> filter,
        ParseResult parsed,
        CancellationToken cancellationToken
    )
    {
        var response = await api.GetAsync(
            $"{DeadLetterCommands.Path}/groups",
            [.. filter, new("limit", "500")],
            cancellationToken
        );
        var count = response["groups"]!.AsArray().Sum(g => (long)g!["count"]!);
        var more = (bool)response["more"]! ? "more than " : "";
        Console.Error.Write($"{name} {more}{Math.Min(count, parsed.GetValue(Limit) ?? count)} dead letters? [y/N] ");
        return Console.ReadLine()?.Trim() is "y" or "Y" or "yes";
    }

    /// <summary>Processes the dead letters one page at a time, because there may be millions.</summary>
    static async Task<int> ProcessPagesAsync(
        IngestApi api,
        string name,
        List<KeyValuePair<string, string?>> filter,
        JsonObject body,
        ParseResult parsed,
        CancellationToken cancellationToken
    )
    {
        var listing = new OutcomeListing(parsed.GetValue(Listing.Json));
        var rate = parsed.CommandResult.Command.Options.Contains(Rate) ? parsed.GetValue(Rate) : null;
        var remaining = parsed.GetValue(Limit) ?? int.MaxValue;
        string? cursor = null;
        while (true)
        {
            var startedAt = TimeProvider.System.GetTimestamp();
            // With --rate, a page has at most one second's worth of dead letters.
            var limit = Math.Min(remaining, Math.Min(rate ?? MaxPageSize, MaxPageSize));
            List<KeyValuePair<string, string?>> query = [.. filter, new("limit", $"{limit}")];
            if (cursor is not null)
                query.Add(new("cursor", cursor));
            JsonNode page;
            try
            {
                page = await PostWithRetryAsync(
                    api,
                    $"{DeadLetterCommands.Path}/{name}",
                    query,
                    body,
                    cancellationToken
                );
            }
            catch when (cursor is not null)
            {
                // Report the pages that were processed before the failure.
                listing.Finish();
                throw;
            }
            var outcomes = page["outcomes"]!.AsArray();
            listing.Write(outcomes);
            remaining -= outcomes.Count;
            cursor = (string?)page["next_cursor"];
            if (cursor is null || remaining == 0)
                return listing.Finish() ? CommandLine.Success : CommandLine.Failure;
            var delay =
                TimeSpan.FromSeconds(outcomes.Count / (rate ?? double.PositiveInfinity))
                - TimeProvider.System.GetElapsedTime(startedAt);
            if (delay > TimeSpan.Zero)
                await Task.Delay(delay, cancellationToken);
        }
    }

    /// <summary>Retries the request, so that a brief outage or back-pressure doesn't abort a long redrive.</summary>
    static async Task<JsonNode> PostWithRetryAsync(
        IngestApi api,
        string path,
        List<KeyValuePair<string, string?>> query,
        JsonObject body,
        CancellationToken cancellationToken
    )
    {
        for (var attempt = 1; ; attempt++)
            try
            {
                return await api.PostAsync(path, query, JsonContent.Create(body), cancellationToken);
            }
            catch (CommandFailedException e) when (e.RetryAfter is not null && attempt < MaxAttemptsPerPage)
            {
                await Task.Delay(e.RetryAfter.Value, cancellationToken);
            }
            // After the first page, retry connection errors too. Redriving a dead letter twice stores no duplicate.
            catch (HttpRequestException) when (query.Exists(p => p.Key == "cursor") && attempt < MaxAttemptsPerPage)
            {
                await Task.Delay(ConnectionRetryDelay, cancellationToken);
            }
    }

    static int ReportUsageError(string message)
    {
        Console.Error.WriteLine($"pipeline: {TerminalText.Escape(message)}");
        return CommandLine.UsageError;
    }
}
