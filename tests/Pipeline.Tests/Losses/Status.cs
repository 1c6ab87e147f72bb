using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Losses;

static class Status
{
    public static readonly (string, string) Operations = ("Pipeline__Ingest__Operations", "true");

    public static Task IncompleteBecauseAsync(HostProcess ingest, params string[] reasons) =>
        WaitAsync(ingest, $"the reasons are [{string.Join(", ", reasons)}]", status =>
            status
                .GetProperty("incomplete_reasons")
                .EnumerateArray()
                .Select(reason => reason.GetProperty("code").GetString())
                .SequenceEqual(reasons)
        );

    public static Task CauseIsAsync(HostProcess ingest, string? cause) =>
        WaitAsync(ingest, $"the cause is {cause}", status => status.GetProperty("cause").GetString() == cause);

    static Task<JsonElement> WaitAsync(HostProcess ingest, string description, Func<JsonElement, bool> condition) =>
        Until.TrueAsync(
            description,
            TimeSpan.FromSeconds(40),
            async () =>
                JsonElement.Parse(
                    await PipelineUnderTest.Http.GetStringAsync(new Uri(ingest.Url, "api/v1/ops/status"))
                ),
            condition
        );
}
