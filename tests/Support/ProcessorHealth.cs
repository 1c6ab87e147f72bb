using System.Text.Json;

namespace Pipeline.Support;

/// <summary>A partition as a processor's <c>/health</c> shows it.</summary>
public sealed record PartitionHealth(int Partition, string State, long NextOffset, string? LastError);

public static class ProcessorHealth
{
    /// <summary>Returns the response body, regardless of the status code.</summary>
    public static async Task<string> GetStringIgnoringStatusAsync(this HttpClient http, Uri address)
    {
        using var response = await http.GetAsync(address);
        return await response.Content.ReadAsStringAsync();
    }

    public static async Task<IReadOnlyList<PartitionHealth>> PartitionsAsync(
        this HostProcess processor,
        string consumer = "events-postgres"
    )
    {
        using var response = await PipelineUnderTest.Http.GetAsync(new Uri(processor.Url, "health"));
        using var json = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        return !json.RootElement.GetProperty("roads").TryGetProperty(consumer, out var partitions)
            ? []
            :
            [
                .. partitions
                    .EnumerateArray()
                    .Select(p => new PartitionHealth(
                        p.GetProperty("partition").GetInt32(),
                        p.GetProperty("state").GetString()!,
                        p.GetProperty("next_offset").GetInt64(),
                        p.GetProperty("last_error").GetString()
                    )),
            ];
    }

    /// <summary>Returns the processor's consumer group state, as reported by <c>/health</c>.</summary>
    public static async Task<(string JoinState, long Rebalances, int Assigned)> GroupAsync(
        this HostProcess processor,
        string consumer = "events-postgres"
    )
    {
        using var json = JsonDocument.Parse(
            await PipelineUnderTest.Http.GetStringIgnoringStatusAsync(new Uri(processor.Url, "health"))
        );
        return !json.RootElement.GetProperty("groups").TryGetProperty(consumer, out var group)
            ? ("", 0, 0)
            : (
                group.GetProperty("join_state").GetString()!,
                group.GetProperty("rebalances").GetInt64(),
                group.GetProperty("assigned").GetInt32()
            );
    }

    /// <summary>Waits until exactly these partitions have stopped, each with this error.</summary>
    public static Task WaitForStoppedPartitionsAsync(
        this HostProcess processor,
        IReadOnlyCollection<int> partitions,
        string error
    ) =>
        Until.TrueAsync(
            $"partitions {string.Join(',', partitions)} stop with the error \"{error}\"",
            TimeSpan.FromSeconds(60),
            async () =>
            {
                var stopped = (await processor.PartitionsAsync()).Where(p => p.State == "stopped").ToList();
                return stopped.All(p => p.LastError?.Contains(error, StringComparison.Ordinal) == true)
                    && stopped.Select(p => p.Partition).ToHashSet().SetEquals(partitions);
            }
        );
}
