namespace Pipeline.Features.Connectors.Tools;

/// <summary>A response that is neither a redirect nor a temporary failure.</summary>
/// <param name="Request">The method and the address without its query, for messages.</param>
/// <param name="Json">Undefined if the body isn't JSON.</param>
/// <param name="Detail">The field <c>detail</c> of an error, shortened and without tokens. It can be empty.</param>
sealed record ToolResponse(ToolKind Tool, string Request, int Status, JsonElement Json, string Detail)
{
    public bool IsSuccess => Status is >= 200 and < 300;

    /// <exception cref="ToolException">The status is an error, or the body isn't JSON.</exception>
    public JsonElement RequireJson() => IsSuccess && Json.ValueKind != JsonValueKind.Undefined ? Json : throw ToError();

    /// <summary>Describes this response as a failure, whatever its status.</summary>
    public ToolException ToError(TimeSpan? retryAfter = null)
    {
        var returned = $"{Request} returned {Status}{(Detail.Length > 0 ? $" ({Detail})" : "")}";
        return Status switch
        {
            401 => new(ToolException.TokenRejected, $"{Tool.Title} rejected the token: {returned}. {Tool.TokenHelp}"),
            403 => new(ToolException.Forbidden, $"{returned}. Use an account that may read all work in {Tool.Title}."),
            429 => new(
                ToolException.RateLimited,
                $"{returned}. {Tool.Title} limits the rate of requests. Try later.",
                retryAfter
            ),
            >= 500 => new(
                ToolException.Failed,
                $"{returned}. Check that {Tool.Title} works, and see its log.",
                retryAfter
            ),
            _ => new(
                ToolException.UnexpectedResponse,
                $"{returned}, but not the JSON of {Tool.Title}'s API. Check that the URL is the start page of "
                    + $"{Tool.Title}, and that no login page is in front of it."
            ),
        };
    }
}
