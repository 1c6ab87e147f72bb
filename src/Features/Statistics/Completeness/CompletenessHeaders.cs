namespace Pipeline.Features.Statistics.Completeness;

/// <summary>Reports the completeness of a table, whose body has no place for it.</summary>
static class CompletenessHeaders
{
    public const string IsComplete = "X-Is-Complete",
        Reasons = "X-Incomplete-Reasons",
        MissingFields = "X-Missing-Fields";

    public static void Add(
        HttpResponse response,
        IReadOnlyList<IncompleteReason> reasons,
        IReadOnlyList<string>? missingFields = null
    )
    {
        if (missingFields is [_, ..])
            response.Headers[MissingFields] = string.Join(',', missingFields.Select(Uri.EscapeDataString));
        response.Headers[IsComplete] = reasons.Count == 0 ? "true" : "false";
        if (reasons.Count > 0)
            response.Headers[Reasons] = string.Join(',', reasons.Select(reason => reason.Code));
    }
}
