using System.Text;
using Microsoft.AspNetCore.WebUtilities;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.History;
using Pipeline.Features.Imports.Suggestions;
using Pipeline.Hosting.Http;

namespace Pipeline.Helpers.Imports;

/// <summary>The result of importing a table.</summary>
sealed record Imported(
    Problem? Problem,
    IReadOnlyList<ColumnReport> Columns,
    IReadOnlyList<ImportedEvent> Events,
    ImportSession Session
)
{
    public IEnumerable<ImportedEvent> Objects => Events.Where(e => $"{e.Data["type"]}" == "create");

    public IEnumerable<ImportedEvent> Of(string field, string value) => Events.Where(e => $"{e.Data[field]}" == value);

    /// <summary>The result as text, for comparisons and failure messages.</summary>
    public string Text =>
        Problem is not null
            ? $"{Problem.Code}: {Problem.Detail}"
            : string.Join(
                '\n',
                Events.Select(e =>
                    $"{e.SourceKey.ReplaceLineEndings(" ")} {e.At.UtcDateTime:o} {e.UserId} {e.ProjectId} {e.TaskId} {e.Data.ToJsonString()}"
                )
            );

    /// <summary>The time that the events cover. Overlapping time counts once, as in <c>active_time_s</c>.</summary>
    public static double HoursOf(params IEnumerable<Imported> imports)
    {
        var (hours, until) = (0.0, DateTimeOffset.MinValue);
        var spans = imports
            .SelectMany(i => i.Events)
            .DistinctBy(e => e.SourceKey)
            .Select(e => (Begin: e.At.AddMilliseconds(-((double?)e.Data["duration"] ?? 0)), End: e.At));
        foreach (var (begin, end) in spans.OrderBy(s => s.Begin))
            if (end > until)
                (hours, until) = (hours + (end - (begin > until ? begin : until)).TotalHours, end);
        return Math.Round(hours, 4);
    }

    public IEnumerable<string> Warnings => Session.Warnings.Select(w => w.Reason);

    /// <summary>The suggestion in the error or in the report, or null.</summary>
    public MappingSuggestion? Suggestion =>
        Problem?.Extensions.ToDictionary() is { } fields && fields.TryGetValue("suggested_mapping", out var mapping)
            ? new(
                (IReadOnlyDictionary<string, string>)mapping,
                (SuggestedTotals)fields["suggested_totals"],
                (IReadOnlyList<MappingDoubt>)fields["doubts"]
            )
            : Session.Suggestion;

    /// <summary>The suggested parameters as a query string.</summary>
    public string SuggestedQuery =>
        string.Join('&', Suggestion!.Parameters.Select(p => $"{p.Key}={Uri.EscapeDataString(p.Value)}"));

    /// <summary>The choices of the open question, or of the error.</summary>
    public IReadOnlyList<ImportChoice> Choices =>
        Problem?.Extensions.FirstOrDefault(e => e.Name == "choices").Value as IReadOnlyList<ImportChoice>
        ?? Session.Question?.Choices
        ?? [];

    /// <summary>The column that provides this field.</summary>
    public ColumnReport Column(string readAs) => Columns.Single(c => c.ReadAs == readAs);
}

static class TableUnderTest
{
    static readonly DateTimeOffset Today = new(2026, 12, 31, 12, 0, 0, TimeSpan.Zero);

    public static Task<Imported> ImportAsync(
        string table,
        string query = "",
        DateTimeOffset? now = null,
        TableHistory? history = null,
        bool hasLabels = false
    ) => ImportAsync(Encoding.UTF8.GetBytes(table), query, now, history, hasLabels);

    /// <param name="query">A query string without the question mark.</param>
    public static async Task<Imported> ImportAsync(
        byte[] table,
        string query = "",
        DateTimeOffset? now = null,
        TableHistory? history = null,
        bool hasLabels = false
    )
    {
        var events = new List<ImportedEvent>();
        var session = new ImportSession("default", "table", (target, chunk, _) =>
        {
            target.Accepted += hasLabels ? chunk.Count : 0;
            events.AddRange(chunk);
            return Task.CompletedTask;
        })
        {
            IsDryRun = query.Contains("dry_run=true", StringComparison.Ordinal),
            ReceivedAt = now ?? Today,
            TableHistory = history,
        };
        if (hasLabels)
            session.TurnLabelsOn(history: null);
        if (new TableImporter().Configure(QueryHelpers.ParseQuery(query), out var importer) is { } invalid)
            return new Imported(invalid, [], [], session);
        var (file, problem) = await ImportFile.ReadAsync(new MemoryStream(table), 100_000_000, default);
        session.Encoding = file?.TextEncoding;
        await using (file)
            problem ??= await importer.ReadAsync(file!, session, default);
        await session.FlushAsync(default);
        return new Imported(problem, session.Columns ?? [], events, session);
    }
}
