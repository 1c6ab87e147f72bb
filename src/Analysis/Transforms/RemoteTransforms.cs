using System.Net.Http.Json;
using Microsoft.AspNetCore.Mvc;
using Pipeline.Analysis.Gateway;
using Pipeline.Hosting.Http;

namespace Pipeline.Analysis.Transforms;

/// <summary>Lets Ingest, which has no Python, run a transform in an engine. It has both ends of the call.</summary>
sealed class RemoteTransforms(EnginePool engines)
{
    public const string Path = "analysis/transform";

    const int RequestBytesMax = 8 << 20;

    internal sealed record Request(string Name, List<TransformInput> Inputs);

    /// <returns>The results of all records, or of the first ones if the function is slow or they are large.</returns>
    /// <exception cref="TransformUnavailableException">No engine can run the transform.</exception>
    public async Task<TransformResults> RunAsync(
        string name,
        IEnumerable<TransformInput> inputs,
        string tenant,
        CancellationToken cancellationToken
    )
    {
        var bytes = 0L;
        var first = inputs.TakeWhile((x, i) => (bytes += x.Record.Length + x.Meta.Length) < RequestBytesMax || i == 0);
        var body = JsonSerializer.SerializeToUtf8Bytes(new Request(name, [.. first]), JsonSerializerOptions.Web);
        using var response = await engines.IsConfiguredAsync(cancellationToken)
            ? await engines.SendAsync(Path, body, tenant, cancellationToken)
            : null;
        if (response is { IsSuccessStatusCode: true })
            return (await response.Content.ReadFromJsonAsync<TransformResults>(cancellationToken))!;
        throw new TransformUnavailableException(
            response?.StatusCode == System.Net.HttpStatusCode.ServiceUnavailable
                ? $"{(await response.Content.ReadFromJsonAsync<JsonObject>(cancellationToken))!["detail"]}"
                : "No processor with the role analysis ran the transform. Run pipeline instances to see their state."
        );
    }

    /// <summary>Status 503 makes Ingest try another engine, which may have the file.</summary>
    internal static async Task<IResult> ServeAsync(
        [FromBody] Request request,
        [FromServices] TransformRunner runner,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var transform = await runner.ReloadAsync(request.Name ?? "", cancellationToken);
            var results = await runner.RunAsync(transform, request.Inputs ?? [], cancellationToken);
            return TypedResults.Json(results, JsonSerializerOptions.Web);
        }
        catch (TransformUnavailableException e)
        {
            return new Problem(503, "transform_unavailable", e.Message);
        }
    }
}
