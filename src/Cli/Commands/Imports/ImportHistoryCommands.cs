namespace Pipeline.Cli.Commands.Imports;

/// <summary><c>pipeline imports</c>: lists and undoes imports, and settles uncounted work.</summary>
static class ImportHistoryCommands
{
    const string Path = "api/v1/imports";

    static readonly Argument<Guid> Id = new("ID") { Description = "An id from pipeline imports list" };

    static readonly Argument<string> Source = new("SOURCE") { Description = "The source name, such as table" };

    static readonly Option<string[]> Set = SetOption.Create("source=table or limit=200");

    public static readonly Option<string> From =
            new("--from") { Description = "The first day, such as 2026-11-01", Required = true },
        To = new("--to") { Description = "The last day", Required = true },
        Zone =
            new("--tz")
            {
                Description = "The time zone of the days, such as Asia/Shanghai. Default: the team's, or UTC",
            },
        User = new("--user-id") { Description = "Only this person's work. Default: everyone's" };

    public static readonly Option<bool> Yes = new("--yes") { Description = "Do not ask for confirmation" };

    static readonly (string, string)[] Columns =
    [
        ("id", "id"),
        ("imported", "imported_at"),
        ("file", "file"),
        ("source", "source"),
        ("sender", "sender"),
        ("state", "state"),
        ("rows", "totals.rows"),
        ("hours", "totals.hours"),
        ("rejected", "rejected_rows"),
        ("reason", "reason"),
    ];

    public static Command Create()
    {
        var imports = new Command("imports", "Lists and undoes imports, and settles uncounted work")
        {
            WithHandler(new("list", "Lists uploaded files and manual entries, newest first") { Set }, ListAsync),
            WithHandler(new("show", "Shows an import with its rejected rows and uncounted hours") { Id }, ShowAsync),
            WithHandler(
                new("undo", "Undoes an import. Work that another import also has stays") { Id, Yes },
                UndoAsync
            ),
            WithHandler(
                new("earlier", "Lists imported work that belongs to no listed import") { From, To, Zone, User },
                ListEarlierAsync
            ),
            WithHandler(
                new("undo-earlier", "Takes back work that belongs to no listed import")
                {
                    Source,
                    From,
                    To,
                    Zone,
                    User,
                    Yes,
                },
                UndoEarlierAsync
            ),
        };
        foreach (var command in UncountedCommands.Create())
            imports.Add(command);
        return imports;
    }

    public static Command WithHandler(Command command, Func<ParseResult, IngestApi, CancellationToken, Task<int>> run)
    {
        foreach (var option in (Option[])[IngestApi.Tenant, IngestApi.Url, Listing.Json])
            command.Add(option);
        return command.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                await api.SelectTenantAsync(parsed, cancellationToken);
                return await run(parsed, api, cancellationToken);
            }
        );
    }

    static async Task<int> ListAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        if (SetOption.Read(parsed, Set) is not { } query)
            return CommandLine.UsageError;
        var page = await api.GetAsync(Path, query, cancellationToken);
        Listing.Write(parsed, page["imports"]!.AsArray(), Columns);
        if (page["next_cursor"] is { } cursor)
            Console.Error.WriteLine(TerminalText.Escape($"For older imports, add --set cursor={cursor}"));
        return CommandLine.Success;
    }

    static async Task<int> ShowAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        var import = await api.GetAsync($"{Path}/{parsed.GetValue(Id)}", [], cancellationToken);
        if (parsed.GetValue(Listing.Json))
        {
            Listing.Write(import);
            return CommandLine.Success;
        }
        Listing.Write(parsed, [import], [.. Columns, ("undo error", "undo_error")]);
        if (import["uncounted"] is JsonArray { Count: > 0 } uncounted)
            UncountedCommands.Write(parsed, uncounted);
        return CommandLine.Success;
    }

    static async Task<int> UndoAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        var path = $"{Path}/{parsed.GetValue(Id)}";
        var import = await api.GetAsync(path, [], cancellationToken);
        var labels = import["totals"]?["labels"] is { } count ? $" and {count} labels" : "";
        return Confirm(
            parsed,
            $"Undo {import["file"] ?? import["id"]}, which has {Listing.Text(import, "totals.hours")} hours{labels}?"
        ) ?? WriteUndo(parsed, await api.DeleteAsync(path, cancellationToken));
    }

    static async Task<int> ListEarlierAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        var list = await api.GetAsync($"{Path}/earlier", ReadSelection(parsed), cancellationToken);
        Listing.Write(
            parsed,
            list["days"]!.AsArray(),
            ("source", "source"),
            ("person", "user_id"),
            ("date", "date"),
            ("hours", "hours"),
            ("objects", "objects")
        );
        if ((bool)list["is_truncated"]!)
            Console.Error.WriteLine("There is more. Choose a person or fewer days.");
        return CommandLine.Success;
    }

    static async Task<int> UndoEarlierAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        var selection = ReadSelection(parsed);
        selection["source"] = parsed.GetValue(Source);
        using var body = JsonContent.Create(selection);
        return Confirm(parsed, $"Take back the unlisted work of {parsed.GetValue(User) ?? "everyone"} on these days?")
            ?? WriteUndo(parsed, await api.PostAsync($"{Path}/earlier/undo", [], body, cancellationToken));
    }

    public static Dictionary<string, string?> ReadSelection(ParseResult parsed) =>
        new()
        {
            ["from"] = parsed.GetValue(From),
            ["to"] = parsed.GetValue(To),
            ["tz"] = parsed.GetValue(Zone),
            ["user_id"] = parsed.GetValue(User),
        };

    /// <returns>Null if the user confirmed; otherwise, the exit code.</returns>
    public static int? Confirm(ParseResult parsed, string question)
    {
        if (parsed.GetValue(Yes))
            return null;
        if (Console.IsInputRedirected)
        {
            Console.Error.WriteLine("pipeline: only a new import can bring the work back. Add --yes to confirm");
            return CommandLine.UsageError;
        }
        Console.Error.Write($"{TerminalText.Escape(question)} [y/N] ");
        return Console.ReadLine()?.Trim().ToLowerInvariant() is "y" or "yes" ? null : CommandLine.Failure;
    }

    static int WriteUndo(ParseResult parsed, JsonNode undo)
    {
        if (parsed.GetValue(Listing.Json))
            Listing.Write(undo);
        else if ((string?)undo["state"] != "undone")
            Console.WriteLine("The undo continues in the background. Run the command again to wait for it.");
        else
            Console.WriteLine(
                $"{(long)undo["events_removed"]!} events removed"
                    + (
                        (long?)undo["events_kept"] is > 0 and var kept
                            ? $", {kept} kept because they were also sent in another way"
                            : ""
                    )
            );
        return CommandLine.Success;
    }
}
