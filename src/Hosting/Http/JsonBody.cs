using System.Text.Json.Serialization;

namespace Pipeline.Hosting.Http;

/// <summary>Reads a small JSON object. An unknown property is an error, because it may be a misspelled filter.</summary>
static class JsonBody
{
    static readonly JsonSerializerOptions PartialOptions = new(ApiJson.Options)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    static readonly JsonSerializerOptions StrictOptions = new(PartialOptions)
    {
        AllowDuplicateProperties = false,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>Reads the body, and rejects duplicate properties and missing properties that have no default.</summary>
    /// <param name="example">A valid body, for the error message.</param>
    /// <returns>Either the value or the error response.</returns>
    public static Task<(T Value, Problem? Problem)> ReadAsync<T>(HttpContext http, string example, int maxBytes = 4096)
        where T : class => ReadAsync<T>(http, StrictOptions, $"Send an object such as {example}.", maxBytes);

    /// <summary>Reads the body for a handler that reports missing properties itself.</summary>
    /// <param name="fields">The expected properties, for the error message.</param>
    public static async Task<(T? Value, Problem? Problem)> ReadPartialAsync<T>(HttpContext http, string fields)
        where T : class => await ReadAsync<T>(http, PartialOptions, $"Send a JSON object with {fields}.", 64 * 1024);

    static async Task<(T, Problem?)> ReadAsync<T>(
        HttpContext http,
        JsonSerializerOptions options,
        string hint,
        int maxBytes
    )
        where T : class
    {
        using var body = new RequestBody(http.RequestServices.GetRequiredService<InFlightBytes>(), maxBytes);
        if (await body.ReadTextAsync(http.Request, http.RequestAborted) is { } problem)
            return (null!, problem);
        try
        {
            return (JsonSerializer.Deserialize<T>(body.Span, options) ?? throw new JsonException(), null);
        }
        catch (Exception e) when (e is JsonException or IndexOutOfRangeException)
        {
            // The exception's message could quote a secret.
            var error = e is JsonException { Path: { Length: > 1 } path }
                ? $"The body is invalid at {NearNames.Shown(path)}."
                : "The body is not a JSON object with all required properties.";
            return (null!, new Problem(400, "malformed_json", $"{error} {hint}"));
        }
    }
}
