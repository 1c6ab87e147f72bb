using System.Text;
using Pipeline.Contracts;
using Pipeline.Helpers.Samples;
using Pipeline.Support;
using Pipeline.Support.Http;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Ingest.Tests.Host;

/// <summary>The records that Ingest produces to the events topic.</summary>
public sealed class DeliveryTests
{
    [Fact]
    public async Task A_batch_for_the_Xtreme1_efficiency_service_is_accepted_unchanged()
    {
        await using var host = await IngestUnderTest.StartAsync();
        var response = await host.PostAsync(
            await File.ReadAllBytesAsync(Repository.Fixture("older-client-batch.json"))
        );
        Assert.Equal(
            (200, "success", "batch_001", 1, 1),
            (
                response.Status,
                response.Json.GetProperty("status").GetString(),
                response.Json.GetProperty("batch_id").GetString(),
                response.Json.GetProperty("processed_count").GetInt32(),
                response.Json.GetProperty("total_count").GetInt32()
            )
        );
        var record = Assert.Single(await host.RecordsAsync());
        var header = HeaderOf(record);
        Assert.Equal(
            ("batch_001", 0, "pc-tool", "1.0.0", Topics.DefaultTenant, (long?)null),
            (header.BatchId, header.Position, header.Tool, header.Version, header.Tenant, header.SentAtMs)
        );
        Assert.Equal("user123", Encoding.UTF8.GetString(record.Key));
    }

    [Fact]
    public async Task Each_record_is_the_events_own_bytes_with_its_user_as_key_and_one_header()
    {
        await using var host = await IngestUnderTest.StartAsync();
        string[] users = ["plain", "é漢😀", "a;b%c", "\\u0041\\ud83d\\ude00", "q\\\"\\\\", "'; DROP TABLE events;--"];
        string[] keys = ["plain", "é漢😀", "a;b%c", "A😀", "q\"\\", "'; DROP TABLE events;--"];
        var events = users.Select(u => Event(u).Replace(",", " ,\t", StringComparison.Ordinal)).ToArray();
        var before = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var response = await host.PostAsync(
            $$"""{"events":[ {{string.Join(" ,\n", events)}} ],"metadata":{"tool":"t;é","version":"1%"},"sent_at":"2024-01-01T00:00:00.5Z","batch_id":"b;%é\"\\"}"""
        );
        Assert.Equal((200, "b;%é\"\\"), (response.Status, response.Json.GetProperty("batch_id").GetString()));
        var records = (await host.RecordsAsync()).OrderBy(r => HeaderOf(r).Position).ToList();
        Assert.Equal(events, records.Select(r => Encoding.UTF8.GetString(r.Value)));
        Assert.Equal(keys, records.Select(r => Encoding.UTF8.GetString(r.Key)));
        Assert.All(records.Index(), r =>
            Assert.Equal(
                new IngestHeader(
                    HeaderOf(r.Item).ReceivedAtMs,
                    "default",
                    "b;%é\"\\",
                    r.Index,
                    1_704_067_200_500,
                    "t;é",
                    "1%"
                ),
                HeaderOf(r.Item)
            )
        );
        Assert.All(records, r =>
            Assert.InRange(HeaderOf(r).ReceivedAtMs, before, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds())
        );
    }

    [Fact]
    public async Task NDJSON_lines_are_produced_like_the_events_of_a_batch()
    {
        await using var host = await IngestUnderTest.StartAsync();
        var response = await host.PostAsync(
            $"{Event("a")}\r\n\n  {Event("b")} \n{{bad\n",
            "application/x-ndjson",
            query: "?batch_id=b%3B1&tool=t&version=2&sent_at=2024-01-01T00:00:00Z"
        );
        Assert.Equal((200, "b;1"), (response.Status, response.Json.GetProperty("batch_id").GetString()));
        Assert.Equal(["2 rejected malformed_json"], response.Results);
        var records = (await host.RecordsAsync()).OrderBy(r => HeaderOf(r).Position).ToList();
        Assert.Equal([Event("a"), Event("b")], records.Select(r => Encoding.UTF8.GetString(r.Value)));
        Assert.Equal(
            [("b;1", 0, "t", "2", 1_704_067_200_000), ("b;1", 1, "t", "2", 1_704_067_200_000)],
            records.Select(HeaderOf).Select(h => (h.BatchId, h.Position, h.Tool, h.Version, h.SentAtMs!.Value))
        );
    }

    [Fact]
    public async Task The_attempt_sent_at_header_is_added_only_if_the_clock_of_the_client_is_skewed()
    {
        await using var host = await IngestUnderTest.StartAsync();
        var now = DateTimeOffset.UtcNow;
        var (right, slow) = (now.AddMinutes(-1), now.AddHours(-2));
        foreach (var (user, attempt) in new[] { ("right", right), ("slow", slow) })
            Assert.Equal(
                200,
                (
                    await host.PostAsync(
                        Batch(Event(user)),
                        query: $"?attempt_sent_at={attempt:yyyy-MM-ddTHH:mm:ss.fff}Z"
                    )
                ).Status
            );
        var records = (await host.RecordsAsync()).ToDictionary(r => Encoding.UTF8.GetString(r.Key), r => r.Headers);
        Assert.Equal(["ingest"], records["right"].Select(h => h.Key));
        Assert.Equal(["ingest", "attempt-sent-at"], records["slow"].Select(h => h.Key));
        Assert.Equal($"{slow.ToUnixTimeMilliseconds()}", Encoding.ASCII.GetString(records["slow"][1].GetValueBytes()));
        var unparsable = await host.PostAsync(Batch(Performance), query: "?attempt_sent_at=now");
        Assert.Equal(
            (200, "left_out"),
            (
                unparsable.Status,
                Assert.Single(unparsable.Json.GetProperty("warnings").EnumerateArray()).GetProperty("code").GetString()
            )
        );
    }

    [Fact]
    public async Task A_thousand_events_arrive_once_each_in_their_users_order()
    {
        await using var host = await IngestUnderTest.StartAsync();
        var events = Enumerable.Range(0, 1000).Select(i => Event($"u{i % 10}", data: $$"""{"n":{{i}}}""")).ToList();
        Assert.Equal(200, (await host.PostAsync(Gzip(Batch(events).Bytes()), encoding: "gzip")).Status);
        var records = await host.RecordsAsync();
        Assert.Equal(Enumerable.Range(0, 1000), records.Select(r => HeaderOf(r).Position).Order());
        foreach (var user in records.GroupBy(r => Encoding.UTF8.GetString(r.Key)))
            Assert.Equal(user.Select(r => HeaderOf(r).Position).Order(), user.Select(r => HeaderOf(r).Position));
    }

    [Fact]
    public async Task A_body_split_at_any_byte_of_its_first_kilobyte_gives_the_same_records()
    {
        await using var host = await IngestUnderTest.StartAsync();
        var body =
            $$"""{"batch_id":"b\u00e9😀","events":[{{Event("é漢😀")}},{"bad":1} ,{{Event("u\\u00e9")}}],"sent_at":null,"metadata":{"tool":"t"} }""".Bytes();
        var expected = await host.PostAsync(body);
        foreach (var cut in Enumerable.Range(1, Math.Min(1024, body.Length) - 1))
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/api/v1/events/batch")
            {
                Content = new SplitContent(body, cut),
            };
            var response = await host.SendAsync(request);
            Assert.Equal(
                (cut, expected.Status, expected.Json.GetProperty("results").GetRawText()),
                (cut, response.Status, response.Json.GetProperty("results").GetRawText())
            );
        }
        var records = await host.RecordsAsync();
        Assert.Equal(2 * Math.Min(1024, body.Length), records.Count);
        Assert.Equal(
            [Event("u\\u00e9"), Event("é漢😀")],
            records.Select(r => Encoding.UTF8.GetString(r.Value)).Distinct().Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task Two_hundred_clients_at_once_are_served_and_nothing_is_lost()
    {
        await using var host = await IngestUnderTest.StartAsync();
        var batchCounts = await Task.WhenAll(
            Enumerable
                .Range(0, 200)
                .Select(async client =>
                {
                    for (var i = 0; i < 3; i++)
                        Assert.Equal(
                            200,
                            (
                                await host.PostAsync(
                                    Batch(Event($"u{client}"), "{}", Event($"u{client}", data: $$"""{"i":{{i}}}"""))
                                )
                            ).Status
                        );
                    return 3;
                })
        );
        var records = await host.RecordsAsync();
        Assert.Equal(2 * batchCounts.Sum(), records.Count);
        Assert.All(records, r =>
            Assert.Contains(
                $"\"user_id\":\"{Encoding.UTF8.GetString(r.Key)}\"",
                Encoding.UTF8.GetString(r.Value),
                StringComparison.Ordinal
            )
        );
        var metrics = await host.MetricsAsync();
        Assert.Equal(
            (1200, 600, 0),
            (
                metrics.Value("pipeline_ingest_events_total", "verdict", "accepted"),
                metrics.Value("pipeline_ingest_events_total", "verdict", "rejected"),
                metrics.Value("pipeline_ingest_in_flight_bytes")
            )
        );
        Assert.Equal(600, metrics.Value("pipeline_ingest_rejected_events_total", "reason", "missing_field"));
        Assert.Equal(600, metrics.Value("pipeline_ingest_batch_seconds_count"));
    }

    static IngestHeader HeaderOf(Confluent.Kafka.Message<byte[], byte[]> record)
    {
        var only = Assert.Single(record.Headers);
        Assert.Equal(Topics.IngestHeaderName, only.Key);
        Assert.True(IngestHeader.TryParse(only.GetValueBytes(), out var header));
        return header!;
    }

    /// <summary>Sends the body in two chunks, with a flush between them.</summary>
    sealed class SplitContent : HttpContent
    {
        readonly byte[] _bytes;
        readonly int _cut;

        public SplitContent(byte[] bytes, int cut)
        {
            (_bytes, _cut) = (bytes, cut);
            Headers.ContentType = new("application/json");
        }

        protected override async Task SerializeToStreamAsync(Stream stream, System.Net.TransportContext? context)
        {
            await stream.WriteAsync(_bytes.AsMemory(0, _cut));
            await stream.FlushAsync();
            await stream.WriteAsync(_bytes.AsMemory(_cut));
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
