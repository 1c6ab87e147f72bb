using Microsoft.AspNetCore.WebUtilities;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.LabelStudio;
using Pipeline.Hosting.Settings;

namespace Pipeline.Cli.Commands.Imports;

/// <summary><c>pipeline import</c>: sends a spreadsheet or an annotation tool's export to Ingest.</summary>
static class ImportCommand
{
    const string StandardInput = "-",
        DryRunParameter = "dry_run",
        FileNameParameter = "file_name",
        ProjectParameter = "default_project_id";

    const int MaxMemoryBytes = 1024 * 1024;

    static readonly Argument<string> File = new("FILE")
    {
        Description = $"The file to import, or {StandardInput} for standard input. It may be compressed with gzip",
    };

    static readonly Option<string> From = new("--from")
    {
        Description = "The tool that created the file, or table for a spreadsheet. Default: recognize the file",
    };

    static readonly Option<string[]> Set = SetOption.Create("user_id=Worker or time_zone=Europe/Berlin");

    static readonly Option<string[]> Replace = new("--replace")
    {
        Description = "The id of an import that this file replaces. Repeat it for several",
    };

    static readonly Option<bool> KeepBoth = new("--keep-both")
    {
        Description = "Add the file's rows although they conflict with stored ones, which keep counting",
    };

    static readonly Option<string> Encoding = new("--encoding")
    {
        Description = "The encoding of a text file, such as gb18030. Default: utf-8",
    };

    static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "Show what would be imported, without storing anything",
    };

    static readonly Option<bool> Yes = new("--yes") { Description = "Do not ask for confirmation" };

    public static Command Create()
    {
        From.AcceptOnlyFromAmong([.. ImporterCatalog.All.Select(i => i.Name)]);
        var import = new Command(
            "import",
            "Imports events from a file. Example: pipeline import week.csv --set user_id=Worker --dry-run"
        )
        {
            Arguments = { File },
            Options = { From, Set, Replace, KeepBoth, Encoding, DryRun, Yes, IngestApi.Url, Listing.Json },
        };
        import.SetAction(RunAsync);
        return import;
    }

    static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        if (SetOption.Read(parsed, Set) is not { } query)
            return CommandLine.UsageError;
        if (parsed.GetValue(DryRun))
            query.Add(new(DryRunParameter, "true"));
        var path = parsed.GetValue(File)!;
        if (
            path != StandardInput
            && !query.Any(p => p.Key.Equals(FileNameParameter, StringComparison.OrdinalIgnoreCase))
        )
            query.Add(new(FileNameParameter, Path.GetFileName(path)));
        if (parsed.GetValue(Replace) is { Length: > 0 } replaced)
            query.Add(new("replace", string.Join(',', replaced)));
        if (parsed.GetValue(KeepBoth))
            query.Add(new("keep_both", "true"));
        if (parsed.GetValue(Encoding) is { } encoding)
            query.Add(new("encoding", encoding));
        // Label Studio's flat exports name their project only in the file name.
        if (
            parsed.GetValue(From) is null or "label-studio"
            && !query.Any(p => p.Key.Equals(ProjectParameter, StringComparison.OrdinalIgnoreCase))
            && LabelStudioFlatExport.ProjectInFileName(Path.GetFileName(path)) is { } project
        )
            query.Add(new(ProjectParameter, project));
        // Don't prompt if the output is redirected, because a script that captures it would hang.
        var shouldConfirm =
            !(Console.IsInputRedirected || Console.IsOutputRedirected || path == StandardInput)
            && !(parsed.GetValue(Yes) || parsed.GetValue(Listing.Json))
            && !query.Any(p => p.Key.Equals(DryRunParameter, StringComparison.OrdinalIgnoreCase));
        try
        {
            await using var opened =
                path == StandardInput ? Console.OpenStandardInput() : System.IO.File.OpenRead(path);
            // With a preview, the file is read twice, so a pipe such as <(zcat a.gz) has to be buffered.
            await using var file =
                shouldConfirm && !opened.CanSeek ? new FileBufferingReadStream(opened, MaxMemoryBytes) : opened;
            if (file != opened)
                await file.DrainAsync(cancellationToken);
            var route = $"api/v1/sources/{parsed.GetValue(From)}".TrimEnd('/');
            return await IngestApi.RunAsync(parsed, async api =>
            {
                var preview = shouldConfirm ? await PreviewAsync(api, route, query, file, cancellationToken) : null;
                if (shouldConfirm && (preview is null || !Confirm(preview)))
                    return CommandLine.Failure;
                JsonNode report;
                try
                {
                    report = await SendAsync(api, route, query, file, cancellationToken);
                }
                // --yes confirms the import, but answers no question and accepts no guess.
                catch (CommandFailedException e) when (OpenQuestion.Of(e.Problem) is { } question)
                {
                    Console.Error.WriteLine("pipeline: the file wasn't imported");
                    question.Write(Console.Error);
                    SuggestedMapping.Of(e.Problem)?.Write(Console.Error);
                    return CommandLine.Failure;
                }
                catch (CommandFailedException e) when (SuggestedMapping.Of(e.Problem) is { } suggestion)
                {
                    Console.Error.WriteLine($"pipeline: {TerminalText.Escape(e.Message)}");
                    suggestion.Write(Console.Error);
                    return CommandLine.Failure;
                }
                Write(report, preview, parsed.GetValue(Listing.Json));
                return
                    Listing.Text(report, "refused") == "0"
                    && (int?)report["labels"]?["rejected"] is null or 0
                    && report["question"] is null
                    && !ImportListing.HasHeldRows(report)
                    ? CommandLine.Success
                    : CommandLine.Failure;
            });
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"pipeline: {TerminalText.Escape(Passwords.Hide(e.Message))}");
            return CommandLine.Failure;
        }
    }

    /// <summary>
    /// Repeats a dry run until no question is open, and offers once the parameters that Ingest suggests. Answers and
    /// accepted suggestions are added to the query.
    /// </summary>
    /// <returns>Null if the file can't be imported without an answer or a suggestion, and the user gave none.</returns>
    static async Task<JsonNode?> PreviewAsync(
        IngestApi api,
        string route,
        List<KeyValuePair<string, string?>> query,
        Stream file,
        CancellationToken cancellationToken
    )
    {
        var mayOffer = true;
        while (true)
        {
            JsonNode? preview = null,
                response;
            try
            {
                response = preview = await SendAsync(
                    api,
                    route,
                    [.. query, new(DryRunParameter, "true")],
                    file,
                    cancellationToken
                );
            }
            catch (CommandFailedException e)
                when (OpenQuestion.Of(e.Problem) is not null || (mayOffer && SuggestedMapping.Of(e.Problem) is not null)
                )
            {
                response = e.Problem;
            }
            List<KeyValuePair<string, string?>>? added = null;
            if (OpenQuestion.Of(response) is { } question)
            {
                preview = null;
                added = question.Ask()?.ToList();
            }
            else if (mayOffer && SuggestedMapping.Of(response) is { } suggestion)
            {
                mayOffer = false;
                Console.WriteLine(
                    $"The table {(preview is null ? "can't be read" : "may be misread")} without further options."
                );
                added = suggestion.Offer()?.ToList();
            }
            if (added is null)
            {
                if (preview is null)
                    Console.WriteLine("Nothing was imported.");
                return preview;
            }
            query.RemoveAll(given => added.Exists(p => p.Key.Equals(given.Key, StringComparison.OrdinalIgnoreCase)));
            query.AddRange(added);
        }
    }

    static async Task<JsonNode> SendAsync(
        IngestApi api,
        string route,
        List<KeyValuePair<string, string?>> query,
        Stream file,
        CancellationToken cancellationToken
    )
    {
        using var body = new StreamContent(new ForwardingStream(file));
        if (file.CanSeek)
        {
            file.Position = 0;
            body.Headers.ContentLength = file.Length;
        }
        return await api.PostAsync(route, query, body, cancellationToken);
    }

    static bool Confirm(JsonNode preview)
    {
        Write(preview, null, asJson: false);
        if (
            preview["warnings"] is JsonArray warnings
            && warnings.Any(w => (string?)w!["reason"] == LabelStudioFlatExport.MissingProjectWarning)
        )
        {
            Console.WriteLine($"\nNothing was imported. Add --set {ProjectParameter}=NUMBER.");
            return false;
        }
        var labels = (int?)preview["labels"]?["accepted"] is > 0 and var count ? $" and {count} labels" : "";
        Console.Write($"\nImport {(int)preview["accepted"]!} events{labels}? [y/N] ");
        if (Console.ReadLine()?.Trim().ToLowerInvariant() is "y" or "yes")
            return true;
        Console.WriteLine("Nothing was imported.");
        return false;
    }

    /// <param name="preview">The dry run that the user has already seen, if any.</param>
    static void Write(JsonNode report, JsonNode? preview, bool asJson)
    {
        if (asJson)
            Listing.Write(report);
        else
            ImportListing.WriteSummary(report);
        if (!asJson && preview is null)
            ImportListing.WriteDetails(report);
        if (!asJson && (string?)report["import_id"] is { } id)
        {
            Console.WriteLine($"\nTo undo it: pipeline imports undo {TerminalText.Escape(id)}");
            if (ImportListing.HasHeldRows(report))
                Console.WriteLine(
                    $"Some rows don't count until you count or dismiss them: pipeline imports show {TerminalText.Escape(id)}"
                );
        }
        if (preview is null || !JsonNode.DeepEquals(report["refused"], preview?["refused"]))
            ImportListing.WriteRejections(report, asJson);
    }
}
