using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.EventPath;

/// <summary>The result of a request doesn't depend on how the network fragments it.</summary>
[Slow]
public sealed class FragmentedBodyTests
{
    const int Cuts = 1024,
        Events = 6,
        Clients = 8;

    [Fact]
    public async Task A_batch_split_at_any_byte_of_its_first_kilobyte_gets_the_same_response_and_is_stored_once()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync();
        var events = Enumerable
            .Range(0, Events)
            .Select(i =>
                $$$"""{"event_type":"annotation","timestamp":"2024-05-01T00:00:{{{i:00}}}Z","user_id":"ü\u00e9😀 {{{i}}}","project_id":"p","data":{"type":"create","annotationType":"b","duration":{{{i}}}.5e1,"success":true}}"""
            );
        var body = Encoding.UTF8.GetBytes(
            $$"""{"batch_id":"cut","metadata":{"tool":"t"},"events":[{{string.Join(",\n ", events)}}]}"""
        );
        Assert.True(body.Length > Cuts, $"{body.Length} bytes");

        var responses = new string[Cuts];
        await Parallel.ForAsync(
            0,
            Cuts,
            new ParallelOptions { MaxDegreeOfParallelism = Clients },
            async (cut, cancellationToken) => responses[cut] = await PostAsync(ingest, body, cut + 1, cancellationToken)
        );
        Assert.Single(responses.Distinct());
        Assert.Equal($"success {Events}/{Events} cut", responses[0]);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(
            new Outcomes(Stored: Events, Duplicate: Events * (Cuts - 1)),
            await pipeline.Database.OutcomesAsync()
        );
    }

    static async Task<string> PostAsync(HostProcess ingest, byte[] body, int cut, CancellationToken cancellationToken)
    {
        using var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(ingest.Url.Host, ingest.Url.Port, cancellationToken);
        await using var stream = client.GetStream();
        await stream.WriteAsync(
            Encoding.ASCII.GetBytes(
                $"POST /api/v1/events/batch HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: {body.Length}\r\nConnection: close\r\n\r\n"
            ),
            cancellationToken
        );
        await stream.WriteAsync(body.AsMemory(0, cut), cancellationToken);
        // Gives the server time to read the first fragment. The result doesn't depend on this delay.
        await Task.Delay(1, cancellationToken);
        await stream.WriteAsync(body.AsMemory(cut), cancellationToken);
        using var reader = new StreamReader(stream, Encoding.UTF8);
        var response = await reader.ReadToEndAsync(cancellationToken);
        Assert.StartsWith("HTTP/1.1 200", response, StringComparison.Ordinal);
        using var json = JsonDocument.Parse(
            response[response.IndexOf('{', StringComparison.Ordinal)..(response.LastIndexOf('}') + 1)]
        );
        var root = json.RootElement;
        return $"{root.GetProperty("status").GetString()} {root.GetProperty("processed_count").GetInt32()}/{root.GetProperty("total_count").GetInt32()} {root.GetProperty("batch_id").GetString()}";
    }
}
