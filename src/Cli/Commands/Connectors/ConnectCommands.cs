using Pipeline.Features.Connectors.Tools;

namespace Pipeline.Cli.Commands.Connectors;

/// <summary><c>pipeline connect</c>: manages the connectors that pull from annotation tools.</summary>
static class ConnectCommands
{
    public const string Route = "api/v1/connectors";

    public static readonly Option<bool> NoWait = new("--no-wait") { Description = "Don't wait for the sync to finish" };

    static readonly Argument<string> Name = new("NAME") { Description = "The connector's name" };

    static readonly Argument<string?> NameOrAll = new("NAME")
    {
        Description = "The connector's name. Default: all connectors",
        Arity = ArgumentArity.ZeroOrOne,
    };

    static readonly Option<bool> Full = new("--full")
    {
        Description = "Pull the whole history again. Nothing counts twice",
    };

    public static Command Create()
    {
        var connect = new Command(
            "connect",
            "Pulls work from an annotation tool. Example: pipeline connect label-studio --url http://127.0.0.1:8090 --token-file token.txt"
        );
        foreach (var tool in ToolKind.All)
            connect.Subcommands.Add(ConnectToolCommand.Create(tool));
        connect.Subcommands.Add(WithHandler(new("list", "Lists the connectors with their status"), ListAsync));
        connect.Subcommands.Add(
            WithHandler(
                new("sync", "Syncs now instead of at the next poll")
                {
                    Arguments = { NameOrAll },
                    Options = { Full, NoWait },
                },
                SyncAsync
            )
        );
        connect.Subcommands.Add(
            WithHandler(
                new("remove", "Stops a connector and deletes its token. Its events stay") { Arguments = { Name } },
                RemoveAsync
            )
        );
        return connect;
    }

    public static string GetPath(string name) => $"{Route}/{Uri.EscapeDataString(name)}";

    static Command WithHandler(Command command, Func<ParseResult, IngestApi, CancellationToken, Task<int>> handler)
    {
        foreach (var option in (Option[])[IngestApi.Url, IngestApi.IngestUrl, IngestApi.Tenant, Listing.Json])
            command.Options.Add(option);
        return command.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                await api.SelectTenantAsync(parsed, cancellationToken);
                return await handler(parsed, api, cancellationToken);
            }
        );
    }

    static async Task<int> ListAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        var connectors = (await api.GetAsync(Route, [], cancellationToken))["connectors"]!.AsArray();
        Listing.Write(
            parsed,
            connectors,
            ("name", "name"),
            ("kind", "kind"),
            ("url", "url"),
            ("state", "state"),
            ("last sync", "last_sync_at"),
            ("tasks", "counts.tasks"),
            ("to do", "counts.to_do")
        );
        if (!parsed.GetValue(Listing.Json))
            foreach (var connector in connectors)
                SyncDisplay.WriteStatus(connector!);
        return CommandLine.Success;
    }

    static async Task<int> SyncAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        var selectedName = parsed.GetValue(NameOrAll);
        List<string> names = selectedName is not null
            ? [selectedName]
            :
            [
                .. (await api.GetAsync(Route, [], cancellationToken))["connectors"]!
                    .AsArray()
                    .Select(c => (string)c!["name"]!),
            ];
        if (names.Count == 0)
            throw new CommandFailedException("there are no connectors. pipeline connect --help shows how to add one");
        List<JsonNode> connectors = [];
        foreach (var name in names)
        {
            using var body = new StringContent("");
            var full = parsed.GetValue(Full) ? "true" : "false";
            connectors.Add(await api.PostAsync($"{GetPath(name)}/sync", [new("full", full)], body, cancellationToken));
        }
        var exitCode = CommandLine.Success;
        for (var i = 0; i < connectors.Count; i++)
        {
            connectors[i] = await SyncDisplay.FollowAsync(parsed, api, connectors[i], cancellationToken);
            exitCode = Math.Max(exitCode, SyncDisplay.GetExitCode(connectors[i]));
        }
        if (parsed.GetValue(Listing.Json))
            Listing.Write(selectedName is null ? new JsonArray([.. connectors]) : connectors[0]);
        return exitCode;
    }

    static async Task<int> RemoveAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        var removed = await api.DeleteAsync(GetPath(parsed.GetValue(Name)!), cancellationToken);
        if (parsed.GetValue(Listing.Json))
            Listing.Write(removed);
        else
            Console.WriteLine(
                $"Removed the connector {TerminalText.Escape(Listing.Text(removed, "name"))}. Its events stay."
            );
        return CommandLine.Success;
    }
}
