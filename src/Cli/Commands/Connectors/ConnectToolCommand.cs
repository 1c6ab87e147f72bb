using Pipeline.Features.Connectors;
using Pipeline.Features.Connectors.Tools;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Settings;

namespace Pipeline.Cli.Commands.Connectors;

/// <summary><c>pipeline connect TOOL</c>: creates or replaces a connector for that tool.</summary>
static class ConnectToolCommand
{
    const string StandardInput = "-";

    const int MaxProjectsShown = 20,
        MaxTokenFileCharacters = 10_000;

    static readonly Option<string> Url = new("--url")
    {
        Description = "The tool's address, as Ingest reaches it",
        Required = true,
    };

    static readonly Option<string> TokenFile = new("--token-file")
    {
        Description =
            $"A file with the token, or {StandardInput} for standard input. Required for a new connector or URL",
    };

    static readonly Option<string> Name = new("--name", "--source")
    {
        Description =
            "The connector's name. Use the source name of earlier imports, if they had one. Default: the tool's name",
    };

    static readonly Option<long[]> Projects = new("--project")
    {
        Description = "The number of a project to pull. Can be repeated. Default: all projects",
    };

    static readonly Option<string> Organization = new("--org") { Description = "The short name of an organization" };

    static readonly Option<string> Interval = new("--interval")
    {
        Description = "The time between polls, such as 30s or 5m",
    };

    static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "Only check the token and show what it can see",
    };

    static readonly Option<bool> Moved = new("--moved")
    {
        Description = "Confirm that the connector's new --url is the same installation of the tool",
    };

    public static Command Create(ToolKind tool)
    {
        var command = new Command(
            tool.Name,
            $"Imports the history of {tool.Title} and keeps polling it. {tool.TokenHelp.TrimEnd('.')}"
        )
        {
            Options =
            {
                Url,
                TokenFile,
                Name,
                Projects,
                Interval,
                DryRun,
                Moved,
                ConnectCommands.NoWait,
                IngestApi.IngestUrl,
                IngestApi.Tenant,
                Listing.Json,
            },
        };
        if (tool.HasOrganizations)
            command.Options.Add(Organization);
        command.SetAction((parsed, cancellationToken) => RunAsync(tool, parsed, cancellationToken));
        return command;
    }

    static async Task<int> RunAsync(ToolKind tool, ParseResult parsed, CancellationToken cancellationToken)
    {
        var interval = parsed.GetValue(Interval) is { } text ? Durations.Parse(text) : tool.Interval;
        if (interval is null)
            return Fail($"--interval must be {Durations.Expected}", CommandLine.UsageError);
        string? token;
        try
        {
            token = await ReadTokenAsync(parsed.GetValue(TokenFile), cancellationToken);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // Don't print the exception's message. It includes the path, which may be a token passed by mistake.
            return Fail(
                "cannot read --token-file. It must name a readable file that contains the token",
                CommandLine.Failure
            );
        }
        var request = new ConnectorRequest
        {
            Kind = tool.Name,
            Url = parsed.GetValue(Url),
            Token = token,
            Projects = parsed.GetValue(Projects),
            Organization = tool.HasOrganizations ? parsed.GetValue(Organization) : null,
            IntervalS = (long)interval.Value.TotalSeconds,
        };
        var name = parsed.GetValue(Name) ?? tool.Name;
        if (ConnectorDefinition.TryCreate("", name, request, out _) is var (field, error))
            return Fail($"{GetOptionName(field)} {error}", CommandLine.UsageError);
        return await IngestApi.RunAsync(parsed, async api =>
        {
            await api.SelectTenantAsync(parsed, cancellationToken);
            using var body = JsonContent.Create(request, options: ApiJson.Options);
            var path =
                ConnectCommands.GetPath(name)
                + (
                    parsed.GetValue(DryRun) ? "?dry_run=true"
                    : parsed.GetValue(Moved) ? "?moved=true"
                    : ""
                );
            var checkResult = await api.PutAsync(path, body, cancellationToken);
            if (!parsed.GetValue(Listing.Json))
                WriteCheckResult(tool, checkResult);
            if (checkResult["connector"] is { } connector)
                checkResult["connector"] = (
                    await SyncDisplay.FollowAsync(parsed, api, connector, cancellationToken)
                ).DeepClone();
            if (parsed.GetValue(Listing.Json))
                Listing.Write(checkResult);
            return checkResult["connector"] is { } status ? SyncDisplay.GetExitCode(status) : CommandLine.Success;
        });
    }

    static string GetOptionName(string field) =>
        field switch
        {
            "projects" => Projects.Name,
            "organization" => Organization.Name,
            "interval_s" => Interval.Name,
            _ => $"--{field}",
        };

    static async Task<string?> ReadTokenAsync(string? path, CancellationToken cancellationToken)
    {
        if (path is null)
            return null;
        using var file = new StreamReader(path == StandardInput ? Console.OpenStandardInput() : File.OpenRead(path));
        var text = new char[MaxTokenFileCharacters];
        return new string(text, 0, await file.ReadBlockAsync(text, cancellationToken));
    }

    static void WriteCheckResult(ToolKind tool, JsonNode checkResult)
    {
        var projects = checkResult["projects"]!.AsArray();
        var title = $"{tool.Title} {Listing.Text(checkResult, "account.version")}".TrimEnd();
        Console.WriteLine(
            TerminalText.Escape(
                $"Signed in to {title} as {Listing.Text(checkResult, "account.name")}. "
                    + $"Found {SyncDisplay.FormatCount(projects.Count, "project")}{(projects.Count > 0 ? ":" : ".")}"
            )
        );
        foreach (var project in projects.Take(MaxProjectsShown))
        {
            var tasks = project!["tasks"] is { } count ? $", {SyncDisplay.FormatCount((long)count, "task")}" : "";
            var toDo = project["to_do"] is { } left ? $", {(long)left:N0} to do" : "";
            Console.WriteLine(
                TerminalText.Escape($"  {Listing.Text(project, "id")}: {Listing.Text(project, "name")}{tasks}{toDo}")
            );
        }
        if (projects.Count > MaxProjectsShown)
            Console.WriteLine($"  and {projects.Count - MaxProjectsShown} more");
        foreach (var warning in checkResult["warnings"]!.AsArray())
            Console.Error.WriteLine($"warning: {TerminalText.Escape(Listing.Text(warning, "detail"))}");
    }

    static int Fail(string message, int exitCode)
    {
        Console.Error.WriteLine($"pipeline: {TerminalText.Escape(message)}");
        return exitCode;
    }
}
