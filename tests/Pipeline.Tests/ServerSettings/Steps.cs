using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.AnalysisJobs;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Pipeline.Tests.Smoke;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.ServerSettings;

static class Steps
{
    public static readonly (string, string)[] AllConsumers =
    [
        ("Pipeline__Processors__Roles", "events-postgres,events-influx,failures,analysis,results-postgres"),
        ("Pipeline__Analysis__Python", "off"),
    ];

    /// <summary>Text that LZ4 can't compress, and that doesn't start with a JSON value.</summary>
    /// <param name="seed">Texts in one Kafka batch need different seeds, because they are compressed together.</param>
    public static string Noise(int length, int seed = 0)
    {
        var bytes = new byte[length];
        new Random(seed).NextBytes(bytes);
        return $"x{Convert.ToBase64String(bytes)}"[..length];
    }

    public static JsonObject Event(string user = "ada", string padding = "")
    {
        var value = SmokeTests.Annotation(user, "p");
        value["data"]!["note"] = padding;
        return value;
    }

    public static TopicRecord RecordOf(JsonObject value) =>
        new("key"u8.ToArray(), JsonSerializer.SerializeToUtf8Bytes(value));

    public static string Job(string id, string algorithm, IEnumerable<double> values, object? parameters = null) =>
        JsonSerializer.Serialize(
            new
            {
                request_id = id,
                algorithm,
                parameters = parameters ?? new { },
                input = new { values },
            }
        );

    public static async Task<(int Status, JsonElement Body)> PostAsync(HostProcess ingest, string path, string json)
    {
        var (status, body) = await JobCalls.SendAsync(HttpMethod.Post, new Uri(ingest.Url, $"api/v1/{path}"), json);
        return ((int)status, body);
    }

    public static Task<(int Status, JsonElement Body)> SendAsync(
        HostProcess ingest,
        params IEnumerable<JsonObject> events
    ) => PostAsync(ingest, "events/batch", JsonSerializer.Serialize(new { events }));

    public static Task<long> CountAsync(this PipelineUnderTest pipeline, string from) =>
        pipeline.Database.ValueAsync<long>($"SELECT count(*) FROM {from}");

    public static Task WaitForCountAsync(this PipelineUnderTest pipeline, long count, string from) =>
        Until.TrueAsync(
            $"{from} has {count} rows",
            TimeSpan.FromSeconds(15),
            () => pipeline.CountAsync(from),
            n => n == count
        );

    /// <summary>Waits until <c>pipeline doctor</c> shows a note that contains this text.</summary>
    public static Task DoctorNotesAsync(HostProcess ingest, HostProcess processors, string text, int exitCode = 0) =>
        Until.TrueAsync(
            $"doctor notes {text}",
            TimeSpan.FromSeconds(15),
            () =>
                PipelineCommand.RunAsync(
                    ["doctor", "--processors-url", $"{processors.Url}"],
                    ("INGEST_URL", $"{ingest.Url}")
                ),
            result => result.ExitCode == exitCode && result.Error.Contains(text, StringComparison.Ordinal)
        );

    /// <summary>Waits until <c>pipeline doctor</c> fails with all of these texts, and returns its findings.</summary>
    public static async Task<string> DoctorReportsAsync(
        HostProcess ingest,
        HostProcess processors,
        params string[] texts
    )
    {
        var (_, output) = await Until.TrueAsync(
            $"doctor reports {string.Join(" and ", texts)}",
            TimeSpan.FromSeconds(15),
            () => CommandLineTests.RunAsync(ingest.Url, "doctor", "--processors-url", $"{processors.Url}"),
            result => result.Code == 1 && texts.All(text => result.Output.Contains(text, StringComparison.Ordinal))
        );
        return output;
    }
}
