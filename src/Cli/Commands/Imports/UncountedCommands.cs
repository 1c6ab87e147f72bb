using static Pipeline.Cli.Commands.Imports.ImportHistoryCommands;

namespace Pipeline.Cli.Commands.Imports;

/// <summary>The subcommands of <c>pipeline imports</c> that list, count and dismiss uncounted work.</summary>
static class UncountedCommands
{
    const string Path = "api/v1/imports";

    static readonly Argument<Guid> Id = new("ID") { Description = "An id from pipeline imports uncounted" };

    static readonly Option<bool> All = new("--all") { Description = "ID is that of an import. Settle all of its rows" };

    public static Command[] Create() =>
        [
            WithHandler(
                new("uncounted", "Lists the rows and long annotations that don't count yet") { From, To, Zone, User },
                ListAsync
            ),
            WithHandler(new("count", "Counts a held row as it is written") { Id, All }, CountAsync),
            WithHandler(
                new("dismiss", "Leaves uncounted work unpaid") { Id, All, Yes },
                (parsed, api, cancellationToken) => DismissAsync(parsed, api, PathOf(parsed), cancellationToken)
            ),
            WithHandler(
                new("dismiss-outliers", "Leaves all long annotations of these days unpaid")
                {
                    From,
                    To,
                    Zone,
                    User,
                    Yes,
                },
                (parsed, api, cancellationToken) =>
                {
                    var query = ReadSelection(parsed).Where(p => p.Value is not null).Append(new("reason", "outlier"));
                    return DismissAsync(parsed, api, $"{Path}/uncounted{QueryString.Create(query)}", cancellationToken);
                }
            ),
        ];

    public static void Write(ParseResult parsed, JsonArray items) =>
        Listing.Write(
            parsed,
            items,
            ("id", "id"),
            ("not counted", "where"),
            ("person", "user_id"),
            ("date", "date"),
            ("hours", "hours"),
            ("reason", "reason"),
            ("detail", "detail")
        );

    static string PathOf(ParseResult parsed) =>
        parsed.GetValue(All) ? $"{Path}/{parsed.GetValue(Id)}/uncounted" : $"{Path}/uncounted/{parsed.GetValue(Id)}";

    static async Task<int> ListAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        var list = await api.GetAsync($"{Path}/uncounted", ReadSelection(parsed), cancellationToken);
        Write(parsed, list["uncounted"]!.AsArray());
        if ((bool)list["is_truncated"]!)
            Console.Error.WriteLine("There is more. Choose a person or fewer days.");
        return CommandLine.Success;
    }

    static async Task<int> CountAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        var result = await api.PostAsync($"{PathOf(parsed)}/count", [], cancellationToken);
        WriteResult(parsed, result, "counted");
        ImportListing.WriteRejections(result, parsed.GetValue(Listing.Json));
        return result["refusals"]!.AsArray().Count == 0 ? CommandLine.Success : CommandLine.Failure;
    }

    static async Task<int> DismissAsync(
        ParseResult parsed,
        IngestApi api,
        string path,
        CancellationToken cancellationToken
    )
    {
        if (Confirm(parsed, "Leave this work unpaid, and stop warning about it?") is { } exitCode)
            return exitCode;
        WriteResult(parsed, await api.DeleteAsync(path, cancellationToken), "dismissed");
        return CommandLine.Success;
    }

    static void WriteResult(ParseResult parsed, JsonNode result, string field)
    {
        if (parsed.GetValue(Listing.Json))
            Listing.Write(result);
        else
            Console.WriteLine($"{(int)result[field]!} {field}");
    }
}
