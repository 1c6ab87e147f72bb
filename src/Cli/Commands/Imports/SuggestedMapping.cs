using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Suggestions;

namespace Pipeline.Cli.Commands.Imports;

/// <summary>The parameters that Ingest suggests for a table, in an error response or in a report.</summary>
sealed partial class SuggestedMapping(JsonNode response)
{
    IEnumerable<KeyValuePair<string, string?>> Parameters =>
        response[MappingSuggestion.Field]!.AsObject().Select(p => KeyValuePair.Create(p.Key, (string?)p.Value));

    /// <returns>Null if the response has no suggestion.</returns>
    public static SuggestedMapping? Of(JsonNode? response) =>
        response?[MappingSuggestion.Field] is JsonObject ? new(response) : null;

    /// <summary>The options come on one line, so that they can be copied.</summary>
    public void Write(TextWriter output)
    {
        var totals = response["suggested_totals"]!;
        var options = Parameters.Select(FormatOption);
        output.WriteLine($"\nSuggested options:\n  {TerminalText.Escape(string.Join(' ', options))}");
        output.WriteLine(
            FormattableString.Invariant(
                $"\nThey give: {totals["rows"]} rows, {(double)totals["hours"]!:0.00} hours, {totals["objects"]} objects, {totals["labels"]} labels, {totals["people"]} people, {totals["rejected"]} rejected"
            )
        );
        if (response["doubts"] is JsonArray { Count: > 0 } doubts)
            ImportListing.WriteBullets(output, "Check", doubts.Select(d => TerminalText.Escape($"{d!["detail"]}")));
    }

    /// <returns>The suggested parameters, or null if the user declines them.</returns>
    public IEnumerable<KeyValuePair<string, string?>>? Offer()
    {
        Write(Console.Out);
        Console.Write("\nPreview the import with these options? [y/N] ");
        return Console.ReadLine()?.Trim().ToLowerInvariant() is "y" or "yes" ? Parameters : null;
    }

    /// <summary>The command's options for a query parameter.</summary>
    public static string FormatOption(KeyValuePair<string, string?> parameter) =>
        parameter.Key switch
        {
            "keep_both" => "--keep-both",
            "replace" => string.Join(' ', parameter.Value!.Split(',').Select(id => $"--replace {Quote(id)}")),
            _ => $"--set {Quote($"{parameter.Key}={parameter.Value}")}",
        };

    /// <summary>Column names come from the file, so a shell must not interpret them.</summary>
    static string Quote(string word) => Plain().IsMatch(word) ? word : $"'{word.Replace("'", @"'\''")}'";

    [GeneratedRegex(@"\A[\w=,./-]+\z")]
    private static partial Regex Plain();
}
