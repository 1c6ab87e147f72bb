namespace Pipeline.Cli.Commands.Imports;

/// <summary><c>pipeline labels</c>: enables or disables the import of labels from a source.</summary>
static class LabelCommands
{
    const string Path = "api/v1/label-sources";

    static readonly Argument<string> Source = new("SOURCE")
    {
        Description = "The source name, such as table or label-studio",
    };

    public static Command Create() =>
        new("labels", "Turns the import of labels on and off")
        {
            ImportHistoryCommands.WithHandler(
                new("list", "Lists the sources, and whether their labels are on"),
                ListAsync
            ),
            ImportHistoryCommands.WithHandler(
                new("on", "Imports the labels of a source from now on") { Source },
                ChangeAsync
            ),
            ImportHistoryCommands.WithHandler(
                new("off", "Stops importing labels. Stored labels stay") { Source },
                ChangeAsync
            ),
        };

    static async Task<int> ListAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        var list = await api.GetAsync(Path, [], cancellationToken);
        Listing.Write(parsed, list["sources"]!.AsArray(), ("source", "source"), ("labels on", "is_on"));
        return CommandLine.Success;
    }

    static async Task<int> ChangeAsync(ParseResult parsed, IngestApi api, CancellationToken cancellationToken)
    {
        var isOn = parsed.CommandResult.Command.Name == "on";
        var path = $"{Path}/{Uri.EscapeDataString(parsed.GetValue(Source)!)}";
        using var empty = new ByteArrayContent([]);
        var source = isOn
            ? await api.PutAsync(path, empty, cancellationToken)
            : await api.DeleteAsync(path, cancellationToken);
        if (parsed.GetValue(Listing.Json))
            Listing.Write(source);
        else
            Console.WriteLine(
                !isOn ? "Labels are off. Stored labels stay."
                : (bool)source["has_connector"]! ? "Labels are on. The connector adds the labels of earlier work."
                : "Labels are on. To add the labels of earlier work, import its files again."
            );
        return CommandLine.Success;
    }
}
