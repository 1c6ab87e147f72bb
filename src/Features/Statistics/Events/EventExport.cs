using System.Runtime.CompilerServices;
using Pipeline.Features.Common.Downloads;
using Pipeline.Sinks.EventQueries;

namespace Pipeline.Features.Statistics.Events;

sealed class EventFileFormat : TableFormat
{
    [FromQuery(Name = "format"), AllowedValues(Json, Csv, Ndjson)]
    [Description("json for a page, which is the default. csv (RFC 4180) or ndjson for the whole window.")]
    public override string? Format { get; init; }
}

/// <summary>Streams all events of a query. It reads a page at a time, so a slow client holds no connection.</summary>
sealed class EventExport(EventQueryReader reader, EventQuery query, List<FieldCount> counts, EventPage firstPage)
{
    /// <summary>In CSV, the most frequent fields get a column each, and all others share <c>other_data</c>.</summary>
    const int FieldColumnsMax = 200;

    static readonly string[] Attributes =
    [
        "timestamp",
        "event_type",
        "user_id",
        "project_id",
        "tool",
        "version",
        "task_id",
        "session_id",
        "event_id",
    ];

    /// <summary>The list of fields lacks arrays, so those with hidden texts are known only from the first page.</summary>
    public IEnumerable<string> HiddenKeys =>
        counts.Where(count => count.Kind == "hidden").Select(count => count.Key).Union(firstPage.HiddenKeys);

    public static async Task<EventExport> BeginAsync(
        EventQueryReader reader,
        EventQuery query,
        CancellationToken cancellationToken
    ) =>
        new(
            reader,
            query,
            (await reader.ReadFieldsAsync(query, FieldColumnsMax, cancellationToken))?.Fields ?? [],
            await reader.ReadRowsAsync(query, order: null, after: null, EventRowsQuery.LimitMax, cancellationToken)
        );

    public async Task<TableStream> StreamAsync(TableFormat format, CancellationToken cancellationToken)
    {
        if (format.Format == TableFormat.Ndjson)
            return await StreamAsync(["data"], data => [data]);
        var fields = counts
            .Where(count => count.Kind != "hidden")
            .Select(count => count.Key)
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToList();
        var columns = fields.Index().ToDictionary(field => field.Item["data.".Length..], field => field.Index);
        return await StreamAsync([.. fields, "other_data"], data => ToCells(data, columns));

        Task<TableStream> StreamAsync(string[] dataColumns, Func<JsonElement, object?[]> readData) =>
            format.StreamAsync(
                "events",
                [.. Attributes.Concat(dataColumns).Select(name => new TableColumn(name, Decimals: null))],
                ReadPagesAsync(cancellationToken).Select(page => page.Select(row => ToCells(row, readData)))
            );
    }

    async IAsyncEnumerable<List<QueriedEvent>> ReadPagesAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var page = firstPage;
        yield return page.Rows;
        while (page.Next is { } after)
        {
            page = await reader.ReadRowsAsync(query, order: null, after, EventRowsQuery.LimitMax, cancellationToken);
            yield return page.Rows;
        }
    }

    static IReadOnlyList<object?> ToCells(QueriedEvent row, Func<JsonElement, object?[]> readData) =>
        [
            // Every row has all digits, because pandas takes the format from the first row.
            row.OccurredAt.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture),
            row.EventType,
            row.UserId,
            row.ProjectId,
            row.Tool,
            row.Version,
            row.TaskId,
            row.SessionId,
            row.EventId.ToString(),
            .. readData(JsonElement.Parse(row.Data)),
        ];

    static object?[] ToCells(JsonElement data, Dictionary<string, int> columns)
    {
        var cells = new object?[columns.Count + 1];
        Dictionary<string, JsonElement>? others = null;
        foreach (var field in data.EnumerateObject())
            if (columns.TryGetValue(field.Name, out var column))
                cells[column] = ToCell(field.Value);
            else
                (others ??= [])[field.Name] = field.Value;
        cells[^1] = others is null ? null : JsonSerializer.Serialize(others);
        return cells;
    }

    /// <summary>An integer keeps its digits, because it may be an id that a double can't hold.</summary>
    static object? ToCell(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.String => value.GetString(),
            JsonValueKind.Number when value.TryGetInt64(out var integer) => integer,
            JsonValueKind.Number when value.GetRawText().AsSpan().ContainsAny(".E") => value.GetDouble(),
            _ => value.GetRawText(),
        };
}
