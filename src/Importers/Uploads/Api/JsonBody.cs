using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http.Features;
using Pipeline.Contracts;
using Pipeline.Hosting.Http;

namespace Pipeline.Importers.Uploads.Api;

/// <summary>Reads a small JSON object. An unknown field is an error, because it may be a misspelled filter.</summary>
static class JsonBody
{
    const int BytesMax = 64 * 1024;

    static readonly JsonSerializerOptions Strict = new(ApiJson.Options)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    /// <param name="fields">The expected fields, for the error.</param>
    public static async Task<(T? Body, Problem? Problem)> ReadAsync<T>(HttpContext http, string fields)
        where T : class
    {
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
            size.MaxRequestBodySize = BytesMax;
        try
        {
            return (
                await JsonSerializer.DeserializeAsync<T>(http.Request.Body, Strict, http.RequestAborted)
                    ?? throw new JsonException(),
                null
            );
        }
        catch (BadHttpRequestException e)
        {
            return (null, Problem.OfStatus(e.StatusCode) with { Detail = e.Message });
        }
        catch (Exception e) when (e is JsonException or IndexOutOfRangeException)
        {
            var path = NearNames.Shown((e as JsonException)?.Path ?? "$");
            return (
                null,
                new(400, "malformed_json", $"The body is invalid at {path}. Send a JSON object with {fields}.")
            );
        }
    }
}
