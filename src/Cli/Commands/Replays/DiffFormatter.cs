using System.Net;

namespace Pipeline.Cli.Commands.Replays;

/// <summary>Formats the comparison of a replay with the live revision, as text or a standalone HTML page.</summary>
static class DiffFormatter
{
    const string HtmlHead = """
        <!doctype html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
        <title>Replay compared with live</title>
        <style>
        body{font:15px system-ui;margin:2rem;max-width:70rem}
        table{border-collapse:collapse;margin:1rem 0}
        th,td{padding:.3rem .8rem;text-align:left;border-bottom:1px solid #ccc}
        td.n{text-align:right;font-variant-numeric:tabular-nums}
        </style>
        """;

    public static string Summarize(JsonNode diff)
    {
        long Count(string field) => (long)diff[field]!;
        var differing = Count("only_live") + Count("only_replay") + Count("differing");
        string?[] sentences =
        [
            .. diff["repair"] is { } repair ? Summarize(repair["closed_months"]!.AsArray(), repair) : [],
            $"{differing} of {Count("compared")} 15-minute buckets differ: {Count("differing")} in a metric, "
                + $"{Count("only_live")} exist only in live, and {Count("only_replay")} only in the replay.",
            (long?)diff["differing_tasks"] is > 0 and var tasks ? $"Annotation tasks that differ: {tasks}." : null,
            (long?)diff["pending_tasks"] is > 0 and var pending
                ? $"Annotation tasks that are still being processed and were not fully compared: {pending}. Run the diff again later to include them."
                : null,
            (double?)diff["tolerance"] > 0
                ? $"Values count as equal up to a relative difference of {Listing.Text(diff, "tolerance")}."
                : null,
            (string?)diff["restated_from"] is not null
                ? $"Days before {Listing.Text(diff, "restated_from")} keep the live revision's values, because retention deleted their events."
                : null,
            (bool)diff["at_one_moment"]! ? null : $"The replay was {Count("apart")} offsets behind live.",
        ];
        return string.Join(' ', sentences.OfType<string>());
    }

    static string?[] Summarize(JsonArray months, JsonNode repair) =>
        [
            $"Events that the repair changes: {repair["changed"]}. Events that it drops: {repair["dropped"]}.",
            (long)repair["arrived_later"]! is > 0 and var later
                ? $"Events in its range that arrived later, and are not repaired: {later}."
                : null,
            (long)repair["in_earlier_tasks"]! is > 0 and var earlier
                ? $"Repaired events whose tasks began before the first recounted day, and keep their live states: {earlier}."
                : null,
            months.Count > 0
                ? $"Closed months with repaired events, which may get adjustments: {string.Join(", ", months.Select(m => $"{m!["month"]} ({m["tenant"]})"))}."
                : null,
        ];

    /// <summary>A dropped event has no field.</summary>
    static IEnumerable<JsonNode?> ListRepaired(JsonNode diff, string list) =>
        (diff["repair"]?[list]?.AsArray() ?? []).Select(row =>
        {
            var copy = row!.DeepClone();
            copy["field"] ??= "(dropped)";
            return copy;
        });

    /// <summary>
    /// Returns what a repair changes, and then the changed metrics by tenant and by person. Falls back to the stored sums
    /// if the metrics can't be computed (in a partial replay) or if no all-time value has changed.
    /// </summary>
    public static IEnumerable<(List<JsonNode?> Rows, string[] Fields)> GetTables(JsonNode diff)
    {
        var changes = (diff["changes"]?.AsArray() ?? []).ToLookup(change => change!["user_id"] is null);
        (IEnumerable<JsonNode?> Rows, string[] Fields)[] tables =
            changes.Count > 0
                ?
                [
                    (changes[true], ["metric", "tenant", "live", "replay"]),
                    (changes[false], ["metric", "tenant", "user_id", "live", "replay"]),
                ]
                :
                [
                    (diff["metrics"]!.AsArray(), ["metric", "rows", "live", "replay"]),
                    (
                        diff["largest"]!.AsArray(),
                        ["metric", "tenant", "user_id", "project_id", "bucket", "event_type", "tool", "live", "replay"]
                    ),
                ];
        tables =
        [
            (ListRepaired(diff, "fields"), ["field", "tenant", "project_id", "new_project_id", "events"]),
            (ListRepaired(diff, "examples"), ["field", "before", "after", "event_type", "timestamp", "event_id"]),
            .. tables,
        ];
        return tables.Where(t => t.Rows.Any()).Select(t => (t.Rows.Select(RoundValues).ToList(), t.Fields));
    }

    public static string ToHeading(string field) =>
        field.Replace("_id", "", StringComparison.Ordinal).Replace('_', ' ');

    static JsonNode? RoundValues(JsonNode? row)
    {
        var copy = row!.DeepClone();
        foreach (var side in (string[])["live", "replay"])
            if ((double?)copy[side] is { } value)
                copy[side] = Math.Round(value, 4);
        return copy;
    }

    public static string ToHtml(JsonNode diff)
    {
        var page = new StringBuilder(HtmlHead);
        page.Append("<h1>")
            .Append(EncodeField(diff, "replay"))
            .Append(" compared with live</h1><p>")
            .Append(Encode(Summarize(diff)))
            .Append("</p>");
        foreach (var (rows, fields) in GetTables(diff))
            AppendTable(page, rows, fields);
        return page.Append("</html>\n").ToString();
    }

    static void AppendTable(StringBuilder page, List<JsonNode?> rows, string[] fields)
    {
        page.Append("<table><tr>");
        foreach (var field in fields)
            page.Append("<th>").Append(Encode(ToHeading(field))).Append("</th>");
        foreach (var row in rows)
        {
            page.Append("</tr>\n<tr>");
            foreach (var field in fields)
                page.Append(
                        row?[field]?.GetValueKind() == System.Text.Json.JsonValueKind.Number ? "<td class=n>" : "<td>"
                    )
                    .Append(EncodeField(row, field))
                    .Append("</td>");
        }
        page.Append("</tr></table>");
    }

    static string EncodeField(JsonNode? row, string field) => Encode(Listing.Text(row, field));

    static string Encode(string text) => WebUtility.HtmlEncode(text);
}
