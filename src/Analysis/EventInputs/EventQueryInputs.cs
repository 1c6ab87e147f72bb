using Pipeline.Metrics;
using Pipeline.Sinks.EventQueries;
using static Pipeline.Analysis.StoredInputs;

namespace Pipeline.Analysis.EventInputs;

/// <summary>Reads an algorithm's input from a query of events, and reports what it may lack.</summary>
sealed class EventQueryInputs(EventQueryReader reader, StoredQueries queries)
{
    /// <summary>How many event names, and fields of each, are searched for one that the window lacks.</summary>
    const int KnownNamesMax = 10_000;

    public const string HiddenTexts =
            "The field's texts are hidden, because they may hold what people typed. An operator can open the field with PUT ops/event-texts?type=TYPE&field=data.FIELD. To leave out interactions, set type to custom.",
        Unbuilt = "After the upgrade, Pipeline is still preparing the stored events for queries. Try again later.";

    /// <param name="allTime">The input's query, without its window.</param>
    /// <param name="edges">The edges of the window's buckets, or its start and end.</param>
    public async Task<StoredInput> ReadAsync(
        EventQuery allTime,
        EventsInput input,
        StoredWindow window,
        List<DateTime> edges,
        bool requireKnown,
        CancellationToken cancellationToken
    )
    {
        var query = allTime with { Scope = allTime.Scope with { Edges = edges } };
        var gaps = await queries.RunAsync(token => reader.ReadGapsAsync(query, token), cancellationToken);
        if (gaps.UnbuiltBefore is not null)
            throw Unavailable();
        // Anyone with a public key can send an interaction, which must not stop a schedule.
        if (gaps.HiddenKeys is [var hidden, ..] && requireKnown)
            throw Invalid(query.KeyUses.First(use => use.Key == hidden && !use.NeedsNumber).Parameter, HiddenTexts);
        var warnings = FindWarnings(gaps).ToList();
        StoredInput result;
        if (input.Metric == EventQueryRequest.Values)
        {
            var (values, partial) = await queries.RunAsync(
                token => reader.ReadValuesAsync(query, EventQuerySeries.GetEventsMax(input), token),
                cancellationToken
            );
            if (partial > 0)
                warnings.Add(
                    new(
                        "partial_events",
                        $"Events that have a number in only some of the fields are left out: {partial}."
                    )
                );
            await RequireKnownNamesAsync(hasValues: values.Count > 0);
            result = EventQuerySeries.CreateValues(input, query.Scope, values);
        }
        else
        {
            var rows = await queries.RunAsync(token => ReadSeriesAsync(query, input, token), cancellationToken);
            await RequireKnownNamesAsync(hasValues: rows.Exists(row => query.Value is null || row.Sum is not null));
            // The first event may be among those that have expired.
            var first =
                rows is [{ Bucket: 0 }, ..] || gaps.ExpiredBefore is not null
                    ? edges[0]
                    : await queries.RunAsync(
                        token => FindFirstTimeAsync(query, isScheduled: !requireKnown, token),
                        cancellationToken
                    );
            if (!(first <= edges[0]))
                await RequireBuiltAsync();
            var start = CountBucketsBeforeFirstEvent(
                first < edges[^1] ? edges.Skip(1).Count(end => end <= first) : -1,
                hasEvents: requireKnown || first is not null
            );
            result = EventQuerySeries.CreateInput(input, window with { From = edges[start] }, query.Scope, rows, gaps);
        }
        return result with { Events = result.Events with { Warnings = warnings } };

        // Rejects a misspelled name or field, which would otherwise be analyzed as an empty series.
        async Task RequireKnownNamesAsync(bool hasValues)
        {
            if (!requireKnown || hasValues && gaps.MissingKeys.Count == 0 && query.Values.Count <= 1)
                return;
            var (names, fields) = await queries.RunAsync(token => ListNamesAsync(allTime, token), cancellationToken);
            if (FindUnknownName(query, gaps, names, fields) is not { } fault)
                return;
            await RequireBuiltAsync();
            throw fault;
        }

        // What happened before the window is known only when all blocks are built.
        async Task RequireBuiltAsync()
        {
            if (await queries.RunAsync(reader.HasUnbuiltAsync, cancellationToken))
                throw Unavailable();
        }
    }

    static AnalysisException Unavailable() => new(new(AnalysisFaultCode.Unavailable, Unbuilt, "/input/events"));

    async Task<List<EventGroup>> ReadSeriesAsync(
        EventQuery query,
        EventsInput input,
        CancellationToken cancellationToken
    )
    {
        if (input.Values is null)
            return await reader.ReadSeriesAsync(query, cancellationToken);
        List<EventGroup> rows = [];
        foreach (var field in input.Values)
            rows.AddRange(
                from row in await reader.ReadSeriesAsync(query with { Value = field }, cancellationToken)
                select row with
                {
                    Keys = [field],
                }
            );
        return rows;
    }

    /// <summary>Ignores the filters, because a count of 0 is true once events of this name arrive.</summary>
    Task<DateTime?> FindFirstTimeAsync(EventQuery query, bool isScheduled, CancellationToken cancellationToken)
    {
        // No index finds one user's events, so each run for a new user would read the name's whole history.
        var from = isScheduled ? query.Scope.Edges[0].AddDays(-90) : TimeLimits.Beginning;
        var all = query.WithoutKeys() with { Scope = query.Scope with { Edges = [from, TimeLimits.End] } };
        return reader.ReadFirstTimeAsync(all, cancellationToken);
    }

    static IEnumerable<AnalysisWarning> FindWarnings(EventGaps gaps)
    {
        if (gaps.MissingKeys.Count > 0)
            yield return new("missing_fields", $"No event in the window has {string.Join(", ", gaps.MissingKeys)}.");
        if (gaps.HiddenKeys.Count > 0)
            yield return new(
                "hidden_texts",
                $"Some texts of {string.Join(", ", gaps.HiddenKeys)} are hidden, so they are left out."
            );
        if (gaps.ExpiredBefore is not null)
            yield return new("events_expired", "Retention has removed the oldest events of the window.");
        if (gaps.HasCutFields)
            yield return new("too_many_fields", "Some events have too many nested fields, so some count as missing.");
    }

    static AnalysisException? FindUnknownName(
        EventQuery query,
        EventGaps gaps,
        List<string> names,
        List<FieldCount> fields
    )
    {
        var what = query.Name is null ? "type" : "name";
        // The list lacks the fields that are arrays.
        var uses = query.KeyUses.Where(use => !use.IsNullTest || gaps.MissingKeys.Contains(use.Key));
        return Check(what, $"the {what}", query.Name ?? query.Types[0].Name(), names)
            ?? uses.Where(use => EventQuery.IsField(use.Key))
                .Select(use =>
                    Check(
                        use.Parameter,
                        use.NeedsNumber ? $"this {what} and a number in" : $"this {what} and the field",
                        use.Key,
                        fields.Where(field => !use.NeedsNumber || field.Kind == "number").Select(field => field.Key)
                    )
                )
                .FirstOrDefault(fault => fault is not null);

        AnalysisException? Check(string parameter, string what, string name, IEnumerable<string> names)
        {
            var known = names.ToHashSet();
            var whose = query.Scope is { UserId: null, ProjectId: null } ? "" : " of this project_id or user_id";
            return known.Contains(name)
                ? null
                : Invalid(
                    parameter,
                    $"No stored event{whose} has {what} {NearNames.Shown(name)}. Similar names: {string.Join(", ", NearNames.Like(name, known).DefaultIfEmpty("none"))}. GET stats/events lists the names and fields."
                );
        }
    }

    /// <summary>Lists stored names and fields. The lists are limited, but have those of the query if they exist.</summary>
    async Task<(List<string> Names, List<FieldCount> Fields)> ListNamesAsync(
        EventQuery query,
        CancellationToken cancellationToken
    )
    {
        var events = query.WithoutKeys();
        if (await reader.ReadFieldsAsync(events, KnownNamesMax, cancellationToken) is not { Fields: var fields } found)
        {
            var all = await reader.ReadFieldsAsync(
                events with
                {
                    Name = null,
                },
                block => block.Name,
                KnownNamesMax,
                0,
                cancellationToken
            );
            return (all.Names.ConvertAll(name => name.Name), []);
        }
        foreach (var key in query.KeyUses.Select(use => use.Key).Distinct().Where(EventQuery.IsField))
            if (
                // The field with the name isn't listed.
                (found.HasMoreFields || query.Name is null)
                && await reader.ReadSeriesAsync(events with { Value = key }, cancellationToken) is [var total]
                && total.Missing < total.Count
            )
                fields.Add(new(key, total.Sum is null ? "text" : "number", total.Count));
        return ([query.Name ?? query.Types[0].Name()], fields);
    }
}
