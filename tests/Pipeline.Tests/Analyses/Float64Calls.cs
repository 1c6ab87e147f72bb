using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Analyses;

/// <summary>
/// Posts raw float64 bodies to Ingest or to an engine, and reads how many of their bytes an engine has in flight.
/// </summary>
static class Float64Calls
{
    public const string Analyze = "/api/v1/analyze",
        Float64 = "Content-Type: application/x-float64\r\n";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static readonly (string, string) Engine = ("Pipeline__Processors__Roles", "engine"),
        NoPython = ("Pipeline__Analysis__Python", "off");

    public static byte[] Bytes(params double[] values) => MemoryMarshal.AsBytes(values.AsSpan()).ToArray();

    public static async Task<(int Status, JsonElement Body)> PostAsync(
        Uri host,
        string query,
        byte[] body,
        HttpClient? client = null,
        bool isChunked = false
    )
    {
        using var content = new ByteArrayContent(body) { Headers = { ContentType = new("application/x-float64") } };
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(host, $"{Analyze}?{query}"))
        {
            Content = content,
        };
        if (client is not null)
            (request.Version, request.VersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        if (isChunked)
            request.Headers.TransferEncodingChunked = true;
        using var response = await (client ?? PipelineUnderTest.Http).SendAsync(request, Cancellation);
        return ((int)response.StatusCode, await response.Content.ReadFromJsonAsync<JsonElement>(Cancellation));
    }

    public static async Task<JsonElement> JsonAsync(Uri api, string request)
    {
        using var response = await PipelineUnderTest.Http.PostAsync(
            new Uri(api, Analyze),
            new StringContent(request, Encoding.UTF8, "application/json"),
            Cancellation
        );
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        return await response.Content.ReadFromJsonAsync<JsonElement>(Cancellation);
    }

    public static string Code(JsonElement body) =>
        (body.TryGetProperty("error", out var error) ? error : body).GetProperty("code").GetString()!;

    public static string Join(IEnumerable<double> values) =>
        string.Join(',', values.Select(v => v.ToString("R", CultureInfo.InvariantCulture)));

    public static async Task<JsonElement> AnalysisAsync(HostProcess engine) =>
        (
            await (
                await PipelineUnderTest.Http.GetAsync(new Uri(engine.Url, "health"), Cancellation)
            ).Content.ReadFromJsonAsync<JsonElement>(Cancellation)
        ).GetProperty("analysis");

    public static async Task<long> InFlightAsync(HostProcess engine) =>
        (await AnalysisAsync(engine)).GetProperty("bytes_in_flight").GetInt64();

    public static Task WaitUntilIdleAsync(HostProcess engine) =>
        Until.TrueAsync("the engine is idle", TimeSpan.FromSeconds(60), async () =>
            await InFlightAsync(engine) == 0 && (await AnalysisAsync(engine)).GetProperty("running").GetInt32() == 0
        );
}
