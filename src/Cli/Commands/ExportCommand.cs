using Pipeline.Features.Statistics.Completeness;
using Pipeline.Hosting.Lifetime;

namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline export</c>: writes a table from the statistics API to standard output.</summary>
static class ExportCommand
{
    static readonly Dictionary<string, string> RoutesByTable = new()
    {
        ["metrics"] = "api/v1/stats/export",
        ["people"] = "api/v1/stats/people",
        ["timesheet"] = "api/v1/stats/timesheet",
    };

    static readonly Argument<string> Table = new("TABLE") { Description = string.Join(", ", RoutesByTable.Keys) };

    static readonly Option<string[]> Set = SetOption.Create("project_id=streets, days=30 or format=xlsx");

    public static Command Create()
    {
        Table.AcceptOnlyFromAmong([.. RoutesByTable.Keys]);
        var export = new Command(
            "export",
            "Exports statistics as a table. The default format is CSV. Example: pipeline export metrics --set days=30 > month.csv"
        )
        {
            Arguments = { Table },
            Options = { Set, IngestApi.Url },
        };
        export.SetAction(
            async (parsed, cancellationToken) =>
            {
                if (SetOption.Read(parsed, Set) is not { } query)
                    return CommandLine.UsageError;
                if (query.TrueForAll(p => p.Key != "format"))
                    query.Add(new("format", "csv"));
                // Prevent formula injection, because ids and names are untrusted and usually end up in a spreadsheet.
                if (!query.Exists(p => p.Key.ToLowerInvariant() is "bom" or "escape_formulas"))
                    query.Add(new("escape_formulas", "true"));
                return await IngestApi.RunAsync(parsed, async api =>
                {
                    await using var output = ProcessContext.Current.OpenStandardOutput();
                    var headers = await api.DownloadAsync(
                        RoutesByTable[parsed.GetValue(Table)!],
                        query,
                        output,
                        cancellationToken
                    );
                    if (headers.TryGetValues(CompletenessHeaders.Reasons, out var reasons))
                        WarnIncomplete(reasons.SelectMany(codes => codes.Split(',')));
                    return CommandLine.Success;
                });
            }
        );
        return export;
    }

    static void WarnIncomplete(IEnumerable<string> codes)
    {
        foreach (var code in codes)
            Console.Error.WriteLine(
                $"pipeline: the table may be incomplete ({TerminalText.Escape(code)}). {IncompleteReason.Find(code)?.Detail}"
            );
    }
}
