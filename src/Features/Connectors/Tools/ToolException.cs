namespace Pipeline.Features.Connectors.Tools;

/// <summary>A check or a sync failed. Users see the message, so it must say what to do and contain no token.</summary>
/// <param name="code">A stable error code.</param>
sealed class ToolException(string code, string message, TimeSpan? retryAfter = null) : Exception(message)
{
    public const string TokenRejected = "token_rejected",
        Forbidden = "tool_forbidden",
        Unreachable = "tool_unreachable",
        TimedOut = "tool_timeout",
        Failed = "tool_error",
        RateLimited = "tool_rate_limited",
        Redirected = "tool_redirected",
        TooLarge = "response_too_large",
        UnexpectedResponse = "unexpected_response",
        NoSuchProject = "no_such_project";

    public string Code => code;

    /// <summary>The tool's <c>Retry-After</c>.</summary>
    public TimeSpan? RetryAfter => retryAfter;

    /// <summary>Clients read JSON without checking its shape, so its exceptions mean an unexpected response.</summary>
    /// <returns>Null if the exception has nothing to do with the tool.</returns>
    public static ToolException? From(Exception e, ToolKind tool) =>
        e as ToolException
        ?? (
            IsFromJson(e)
                ? new(
                    UnexpectedResponse,
                    $"A response doesn't have the fields that {tool.Title}'s API returns. Check that the URL is the "
                        + $"start page of {tool.Title}."
                )
                : null
        );

    /// <summary>
    /// System.Text.Json sets <see cref="Exception.Source"/> for a value of the wrong kind or format, but not for a
    /// missing property. That exception names our own assembly once the JIT has inlined <c>GetProperty</c>.
    /// </summary>
    static bool IsFromJson(Exception e) =>
        e is JsonException or KeyNotFoundException
        || e.Source?.StartsWith("System.Text.Json", StringComparison.Ordinal) == true;
}
