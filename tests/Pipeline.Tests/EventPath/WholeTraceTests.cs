using System.Text;
using System.Text.Json;
using Pipeline.Pipeline.Tests.Monitoring;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.EventPath;

/// <summary>
/// Sends every event of the trace three times in shuffled batches. Some copies use different JSON formatting.
/// </summary>
[Slow]
[Collection(nameof(LoadedTrace))]
public sealed class WholeTraceTests(LoadedTrace trace)
{
    const int Copies = LoadedTrace.Copies,
        BatchEvents = 500,
        Clients = 4,
        UsersQueried = 25;

    [Fact]
    public async Task A_trace_published_to_the_topic_is_stored_exactly_once_and_matches_the_oracle()
    {
        Assert.SkipUnless(TestServers.HasInflux, "This test needs InfluxDB: apt-get install influxdb");
        var (pipeline, ingest) = await trace.GetAsync();
        var events = RealEvents.All;
        await new Expected(events, (long)events.Count * Copies).AssertStoredAsync(pipeline);
        await AssertPointsAsync(pipeline, Points.Of(events));
        await AssertStatisticsAsync(ingest, events, CurrentTest.NewRandom());
    }

    [Fact]
    public async Task A_trace_sent_over_HTTP_is_stored_exactly_once_and_matches_the_oracle()
    {
        var random = CurrentTest.NewRandom();
        await using var pipeline = await PipelineUnderTest.CreateAsync(withInflux: true);
        var processors = await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync();
        var events = RealEvents.All;
        var withoutId = EventsWithoutId();
        var batches = Load.Copies(events, Copies, random)
            .Chunk(BatchEvents)
            .Select((e, i) => Envelope($"whole-{i}", e))
            .ToList();
        for (var i = 0; i < Copies; i++)
            batches.Insert(random.Next(batches.Count), Envelope("without-ids", [.. withoutId.Select(e => e.Bytes)]));
        await Parallel.ForEachAsync(
            batches,
            new ParallelOptions { MaxDegreeOfParallelism = Clients },
            async (body, cancellationToken) => await PostAsync(ingest, body, cancellationToken)
        );

        List<RawEvent> all = [.. events, .. withoutId];
        await new Expected(all, (long)all.Count * Copies).AssertStoredAsync(pipeline);
        // The nanoseconds that come from derived ids could collide, so the events without ids have distinct timestamps.
        // Each therefore has its own point.
        await AssertPointsAsync(pipeline, Points.Of(events) + withoutId.Count);
        await AssertStatisticsAsync(ingest, all, random);
        await SeriesCount.AssertBoundedAsync(ingest);
        await SeriesCount.AssertBoundedAsync(processors);
    }

    /// <summary>Events without ids are identified by their batch and index, so a resent batch is stored once.</summary>
    static List<RawEvent> EventsWithoutId() =>
        [
            .. Enumerable
                .Range(0, 100)
                .Select(i =>
                    RawEvent.Read(
                        $$$"""{"event_type":"annotation","timestamp":"2024-03-01T10:{{{i / 60:00}}}:{{{i % 60:00}}}.5Z","user_id":"without-id-{{{i % 3}}}","project_id":"p","data":{"type":"create","annotationType":"box","duration":{{{i}}}.0625,"success":true}}"""
                    )
                ),
        ];

    static byte[] Envelope(string batchId, byte[][] events)
    {
        using var body = new MemoryStream();
        body.Write(Encoding.UTF8.GetBytes($$"""{"batch_id":"{{batchId}}","events":["""));
        for (var i = 0; i < events.Length; i++)
        {
            if (i > 0)
                body.WriteByte((byte)',');
            body.Write(events[i]);
        }
        body.Write("]}"u8);
        return body.ToArray();
    }

    static async Task PostAsync(HostProcess ingest, byte[] body, CancellationToken cancellationToken)
    {
        using var content = new ByteArrayContent(body);
        content.Headers.ContentType = new("application/json");
        using var response = await PipelineUnderTest.Http.PostAsync(
            new Uri(ingest.Url, "api/v1/events/batch"),
            content,
            cancellationToken
        );
        var text = await response.Content.ReadAsStringAsync(cancellationToken);
        Assert.True(response.IsSuccessStatusCode, text);
        using var json = JsonDocument.Parse(text);
        Assert.Equal("success", json.RootElement.GetProperty("status").GetString());
    }

    static Task AssertPointsAsync(PipelineUnderTest pipeline, int expected) =>
        Until.TrueAsync(
            $"InfluxDB holds {expected} points",
            TimeSpan.FromSeconds(120),
            pipeline.Influx!.PointsAsync,
            points => points == expected
        );

    static async Task AssertStatisticsAsync(HostProcess ingest, IReadOnlyList<RawEvent> events, Random random)
    {
        var users = events.GroupBy(e => e.UserId).ToArray();
        random.Shuffle(users);
        foreach (var user in users.Take(UsersQueried))
        {
            var response = await PipelineUnderTest.Http.GetFromJsonAsync<JsonElement>(
                new Uri(ingest.Url, $"api/v1/events/stats/{Uri.EscapeDataString(user.Key)}")
            );
            Assert.True(response.GetProperty("known").GetBoolean());
            AssertMetrics(user, response);
            var projects = user.GroupBy(e => e.ProjectId).OrderBy(p => p.Key, StringComparer.Ordinal).ToList();
            Assert.Equal(projects.Count, response.GetProperty("projects_count").GetInt32());
            foreach (var (project, actual) in projects.Zip(response.GetProperty("projects").EnumerateArray()))
            {
                Assert.Equal(project.Key, actual.GetProperty("project_id").GetString());
                AssertMetrics(project, actual);
                Assert.Equal(project.Max(e => e.Timestamp), actual.GetProperty("last_activity").GetDateTime());
            }
        }
    }

    static void AssertMetrics(IEnumerable<RawEvent> events, JsonElement actual)
    {
        var sums = ActivitySums.Over(events);
        Assert.Equal(sums.Events, actual.GetProperty("total_annotations").GetInt64());
        Assert.Equal(sums.DurationUs / 1000.0, actual.GetProperty("total_time").GetDouble(), 3);
        Assert.Equal(
            sums.Durations == 0 ? 0 : sums.DurationUs / 1000.0 / sums.Durations,
            actual.GetProperty("avg_annotation_time").GetDouble(),
            3
        );
    }
}
