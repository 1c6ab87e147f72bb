using System.Net;
using System.Text;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Analyses;

/// <summary>Posts JSON analysis requests to Ingest or to an engine.</summary>
static class AnalysisCalls
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static async Task<(HttpStatusCode Status, JsonElement Body)> PostAsync(
        Uri api,
        string json,
        string path = "api/v1/analyze"
    )
    {
        using var response = await PipelineUnderTest.Http.PostAsync(
            new Uri(api, path),
            new StringContent(json, Encoding.UTF8, "application/json"),
            Cancellation
        );
        return (response.StatusCode, await response.Content.ReadFromJsonAsync<JsonElement>(Cancellation));
    }
}
