using Pipeline.Metrics;
using Pipeline.Sinks.NamedEvents;
using static Pipeline.Analysis.StoredInputs;

namespace Pipeline.Analysis.NamedEvents;

/// <summary>Reads an algorithm's input from named events, and reports what it may lack.</summary>
sealed class NamedEventInputs(NamedEventReader reader, StoredQueries queries)
{
    /// <summary>How many event names, and fields of each, are searched for one that the window lacks.</summary>
    const int KnownNamesMax = 10_000;

    public const string HiddenTexts =
        "The texts of user_interaction events are hidden, so they can't be grouped or filtered. Filter on the event_type custom, or ask an operator to allow it with PUT ops/interaction-texts.";

    /// <param name="allTime">The input's query, without its window.</param>
    /// <param name="edges">The edges of the window's buckets, or its start and end.</param>
    public async Task<StoredInput> ReadAsync(
        NamedEventQuery allTime,
        EventsInput input,
        StoredWindow window,
        List<DateTime> edges,
        bool requireKnown,
        CancellationToken cancellationToken
    )
    {
        var query = allTime with { Scope = allTime.Scope with { Edges = edges } };
        var gaps = await queries.RunAsync(token => reader.ReadGapsAsync(query, token), cancellationToken);
        // Anyone with a public key can send an interaction, which must not stop a schedule.
        if (gaps.HasHiddenTexts && requireKnown)
            throw Invalid(
                input.GroupBy is null ? query.KeyUses.First(use => !use.NeedsNumber).Parameter : "group_by",
                HiddenTexts
            );
        StoredInput result;
        if (input.Metric == NamedEventRequest.Values)
        {
            var values = await queries.RunAsync(
                token => NamedEventSeries.GroupAsync(reader.ReadValuesAsync(query, EventValuesMax + 1, token)),
                cancellationToken
            );
            await RequireKnownNamesAsync(hasValues: values.Count > 0);
            result = NamedEventSeries.CreateValues(input, query.Scope, values);
        }
        else
        {
            var rows = await queries.RunAsync(token => reader.ReadSeriesAsync(query, token), cancellationToken);
            await RequireKnownNamesAsync(hasValues: rows.Exists(row => query.Value is null || row.Sum is not null));
            // The first event may be among those that have expired or need a replay.
            var first =
                rows is [{ Bucket: 0 }, ..] || (gaps.ExpiredBefore ?? gaps.ReplayNeededBefore) is not null
                    ? edges[0]
                    : await queries.RunAsync(
                        token => FindFirstTimeAsync(query, isScheduled: !requireKnown, token),
                        cancellationToken
                    );
            var start = CountBucketsBeforeFirstEvent(
                first < edges[^1] ? edges.Skip(1).Count(end => end <= first) : -1,
                hasEvents: requireKnown || first is not null
            );
            result = NamedEventSeries.CreateInput(input, window with { From = edges[start] }, query.Scope, rows, gaps);
        }
        return result with { Events = result.Events with { Warnings = [.. FindWarnings(gaps)] } };

        // Rejects a misspelled name or field, which would otherwise be analyzed as an empty series.
        async Task RequireKnownNamesAsync(bool hasValues)
        {
            if (requireKnown && !(hasValues && gaps.MissingKeys.Count == 0))
                CheckNames(
                    query,
                    gaps,
                    await queries.RunAsync(token => ListNamesAsync(allTime, token), cancellationToken),
                    gaps.ReplayNeededBefore is null ? "GET stats/events lists the names and fields." : ReplayNeeded
                );
        }
    }

    /// <summary>Ignores the filters, because a count of 0 is true once events of this name arrive.</summary>
    Task<DateTime?> FindFirstTimeAsync(NamedEventQuery query, bool isScheduled, CancellationToken cancellationToken)
    {
        // No index finds one user's events, so each run for a new user would read the name's whole history.
        var from = isScheduled ? query.Scope.Edges[0].AddDays(-90) : TimeLimits.Beginning;
        var all = new NamedEventQuery(query.Scope with { Edges = [from, TimeLimits.End] }, query.Name);
        return reader.ReadFirstTimeAsync(all, cancellationToken);
    }

    const string ReplayNeeded = "An earlier release stored events without what this query needs. A replay adds it.";

    static IEnumerable<AnalysisWarning> FindWarnings(NamedEventGaps gaps)
    {
        if (gaps.MissingKeys.Count > 0)
            yield return new("missing_fields", $"No event in the window has {string.Join(", ", gaps.MissingKeys)}.");
        if (gaps.HasHiddenTexts)
            yield return new(
                "hidden_texts",
                "Some interactions have this name, but their texts are hidden, so they are left out."
            );
        if (gaps.ExpiredBefore is not null)
            yield return new("events_expired", "Retention has removed the oldest events of the window.");
        if (gaps.ReplayNeededBefore is not null)
            yield return new("replay_needed", ReplayNeeded);
        if (gaps.HasCutFields)
            yield return new("too_many_fields", "Some events have too many nested fields, so some count as missing.");
    }

    static void CheckNames(NamedEventQuery query, NamedEventGaps gaps, List<NamedEventField> stored, string advice)
    {
        var fields = stored.FindAll(field => field.Name == query.Name);
        Require("name", "the name", query.Name!, stored.Select(field => field.Name));
        // The list lacks the fields that are arrays.
        var uses = query.KeyUses.Where(use => !use.IsNullTest || gaps.MissingKeys.Contains(use.Key));
        foreach (var use in uses.Where(use => NamedEventQuery.IsField(use.Key)))
            Require(
                use.Parameter,
                use.NeedsNumber ? "this name and a number in" : "this name and the field",
                use.Key,
                fields.Where(field => !use.NeedsNumber || field.Kind == "number").Select(field => field.Field)
            );

        void Require(string parameter, string what, string name, IEnumerable<string?> names)
        {
            var known = names.OfType<string>().ToHashSet();
            var whose = query.Scope is { UserId: null, ProjectId: null } ? "" : " of this project_id or user_id";
            if (!known.Contains(name))
                throw Invalid(
                    parameter,
                    $"No stored event{whose} has {what} {NearNames.Shown(name)}. Similar names: {string.Join(", ", NearNames.Like(name, known).DefaultIfEmpty("none"))}. {advice}"
                );
        }
    }

    /// <summary>Lists stored names and fields. The list is limited, but has those of the query if they exist.</summary>
    async Task<List<NamedEventField>> ListNamesAsync(NamedEventQuery query, CancellationToken cancellationToken)
    {
        var events = new NamedEventQuery(query.Scope, query.Name);
        var fields = await reader.ReadFieldsAsync(events, 1, KnownNamesMax, cancellationToken);
        if (fields.Count == 0)
            return await reader.ReadFieldsAsync(events with { Name = null }, KnownNamesMax, 0, cancellationToken);
        if (fields[0].HasMoreFields)
            foreach (var key in query.KeyUses.Select(use => use.Key).Distinct().Where(NamedEventQuery.IsField))
                if (
                    await reader.ReadSeriesAsync(events with { Value = key }, cancellationToken) is [var total]
                    && total.Missing < total.Count
                )
                    fields.Add(fields[0] with { Field = key, Kind = total.Sum is null ? "text" : "number" });
        return fields;
    }
}
