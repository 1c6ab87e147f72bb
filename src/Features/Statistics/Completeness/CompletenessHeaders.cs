using Pipeline.Sinks.EventQueries;

namespace Pipeline.Features.Statistics.Completeness;

/// <summary>Reports the completeness of a table, whose body has no place for it.</summary>
static class CompletenessHeaders
{
    public const string IsComplete = "X-Is-Complete",
        Reasons = "X-Incomplete-Reasons",
        MissingFields = "X-Missing-Fields",
        HiddenFields = "X-Hidden-Fields";

    /// <summary>Proxies reject large headers.</summary>
    const int HiddenFieldsMax = 20;

    public static void Add(HttpResponse response, IReadOnlyList<IncompleteReason> reasons, EventGaps? gaps = null)
    {
        if (gaps is { MissingKeys: [_, ..] missing })
            response.Headers[MissingFields] = string.Join(',', missing.Select(Uri.EscapeDataString));
        if (gaps is { HiddenKeys: [_, ..] hidden })
            response.Headers[HiddenFields] = string.Join(
                ',',
                hidden.Take(HiddenFieldsMax).Select(Uri.EscapeDataString)
            );
        response.Headers[IsComplete] = reasons.Count == 0 ? "true" : "false";
        if (reasons.Count > 0)
            response.Headers[Reasons] = string.Join(',', reasons.Select(reason => reason.Code));
    }
}
