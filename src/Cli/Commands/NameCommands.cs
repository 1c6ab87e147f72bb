namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline names</c>: manages the display names of users and projects.</summary>
static class NameCommands
{
    const string Path = "api/v1/names";

    static readonly Argument<string> Kind = new Argument<string>("KIND")
    {
        Description = "user or project",
    }.AcceptOnlyFromAmong("user", "project");

    static readonly Argument<string> Id = new("ID") { Description = "The id that events use" },
        Name = new("NAME") { Description = "The name to show" },
        InputFile =
            new("FILE") { Description = "CSV or JSON with the columns kind, id and name; - for standard input" };

    public static Command Create() =>
        new("names", "Lists and sets the display names of users and projects")
        {
            Subcommands =
            {
                Create("list", "Lists all names", [], ListAsync),
                Create(
                    "set",
                    "Sets one name. Example: pipeline names set user cvat:5 'Ada Lovelace'",
                    [Kind, Id, Name],
                    (parsed, api, token) => PutAsync(parsed, api, CreateBody(parsed, parsed.GetValue(Name)), token)
                ),
                Create("remove", "Removes one name", [Kind, Id], (parsed, api, token) =>
                    PutAsync(parsed, api, CreateBody(parsed, name: null), token)
                ),
                Create(
                    "import",
                    "Sets the names in a file and keeps all others. Example: pipeline names import names.csv",
                    [InputFile],
                    (parsed, api, token) => PutAsync(parsed, api, Open(parsed.GetValue(InputFile)!), token)
                ),
            },
        };

    static Command Create(
        string name,
        string description,
        Argument[] arguments,
        Func<ParseResult, IngestApi, CancellationToken, Task> run
    )
    {
        var command = new Command(name, description) { Options = { IngestApi.Tenant, IngestApi.Url, Listing.Json } };
        foreach (var argument in arguments)
            command.Arguments.Add(argument);
        return command.WithApiAction(
            async (parsed, api, cancellationToken) =>
            {
                await api.SelectTenantAsync(parsed, cancellationToken);
                await run(parsed, api, cancellationToken);
                return CommandLine.Success;
            }
        );
    }

    static async Task ListAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        var names = await api.GetAsync(Path, [], cancellationToken);
        Listing.Write(parsed, names.AsArray(), ("kind", "kind"), ("id", "id"), ("name", "name"));
    }

    static JsonContent CreateBody(ParseResult parsed, string? name) =>
        JsonContent.Create(
            new[]
            {
                new
                {
                    kind = parsed.GetValue(Kind),
                    id = parsed.GetValue(Id),
                    name,
                },
            }
        );

    static StreamContent Open(string path) =>
        path.Length == 0
            ? throw new CommandFailedException("FILE must not be empty")
            : new(path == "-" ? Console.OpenStandardInput() : File.OpenRead(path));

    static async Task PutAsync(ParseResult parsed, IngestApi api, HttpContent body, CancellationToken cancellationToken)
    {
        var result = await api.PutAsync(Path, body, cancellationToken);
        if (parsed.GetValue(Listing.Json))
            Listing.Write(result);
        else
            Console.WriteLine(TerminalText.Escape($"{result["set"]} set, {result["removed"]} removed"));
        if (result["left_out"] is { } skipped)
            throw new CommandFailedException($"user names are not stored while pseudonyms are on: {skipped} skipped");
    }
}
