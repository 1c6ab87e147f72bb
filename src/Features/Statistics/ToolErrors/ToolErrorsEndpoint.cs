using Pipeline.Features.Statistics.Windows;
using Pipeline.Operations.Audit;

namespace Pipeline.Features.Statistics.ToolErrors;

/// <param name="Errors">The number of error events in the window.</param>
/// <param name="Messages">The 100 most frequent messages of about the latest 5,000 errors.</param>
/// <param name="Unlisted">The errors that are beyond those limits, larger than 64 KiB or removed by retention.</param>
sealed record ToolErrorList(ReportWindow Window, long Errors, IReadOnlyList<ErrorMessage> Messages, long Unlisted);

static class ToolErrorsEndpoint
{
    public sealed class ToolErrorsQuery : WindowQuery
    {
        internal override int? DefaultDays => 30;
    }

    public static void Map(IEndpointRouteBuilder audited) =>
        audited
            .MapLazyGet("ops/tool-errors", GetAsync)
            .WithName("GetToolErrors")
            .WithSummary("List the errors that tools reported, by message")
            .WithMetadata(new AuditsReads())
            .Produces<ToolErrorList>()
            .ProducesProblems(400, 503);

    static async Task<Results<JsonHttpResult<ToolErrorList>, Problem>> GetAsync(
        [AsParameters] ToolErrorsQuery parameters,
        [FromQuery(Name = "project_id"), Description("Only this project.")] string? projectId,
        [Description("Only this tool. If it is empty, only events without a tool.")] string? tool,
        ErrorMessageReader reader,
        CancellationToken cancellationToken
    )
    {
        if (parameters.Read(null, projectId, out var query) is { } problem)
            return problem;
        if (tool is { Length: > 0 } && !IdRules.IsValid(tool))
            return Problem.InvalidParameter("tool", "must have at most 128 characters and no control characters.");
        var (errors, messages) = await reader.ReadAsync(query, tool, cancellationToken);
        return TypedResults.Json(
            new ToolErrorList(ReportWindow.Of(query), errors, messages, errors - messages.Sum(m => m.Count)),
            ApiJson.Options
        );
    }
}
