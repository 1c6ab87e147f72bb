using System.Text;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using Pipeline.Pipeline.Tests.AnalysisJobs;
using Pipeline.Pipeline.Tests.Smoke;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.ServerSettings.Steps;

namespace Pipeline.Pipeline.Tests.ServerSettings;

[Release]
public sealed class PostgresSettingsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Text_that_a_LATIN1_database_rejects_stops_no_consumer(bool withAllServers)
    {
        await using var queues = withAllServers ? RabbitQueues.Create(consumer: "analysis") : null;
        await using var pipeline = await PipelineUnderTest.CreateAsync(
            1,
            withInflux: withAllServers,
            databaseOptions: "TEMPLATE template0 ENCODING 'LATIN1' LOCALE 'C'"
        );
        await pipeline.WithAnalysisAsync(1);
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        // A clock that is ahead makes events-influx look the event up in PostgreSQL.
        Headers Tenant(string name) =>
            new()
            {
                { "ingest", Encoding.UTF8.GetBytes($"1;{nowMs};{Uri.EscapeDataString(name)};;0;;;") },
                { "attempt-sent-at", Encoding.UTF8.GetBytes($"{nowMs + 600_000}") },
            };
        TopicRecord[] rejected =
        [
            RecordOf(Event("Łukasz")),
            RecordOf(Event()) with
            {
                Headers = Tenant("Łódź"),
            },
            new(null, "{"u8.ToArray(), Headers: [.. Tenant("café").Cast<Header>(), new Header("nagłówek", [1])]),
        ];
        await pipeline.Topic.PublishAsync([.. rejected, RecordOf(Event("José"))]);
        await pipeline.Requests.PublishAsync([
            JobCalls.Record("k", JobCalls.Sum("zadanie-ł", 1)),
            JobCalls.Record("k", JobCalls.Sum("tenant", 1)) with
            {
                Headers = Tenant("Łódź"),
            },
            JobCalls.Record("k", Job("algorithm", "średnia", [1])),
            JobCalls.Record("k", Job("parameter", "sum", [1], new Dictionary<string, int> { ["ł"] = 1 })),
            JobCalls.Record("k", JobCalls.Sum("valid", 1)),
        ]);
        static TopicRecord Result(string id, byte[]? tenant) =>
            JobCalls.Record(id, $$$"""{"request_id":"{{{id}}}","status":"completed","result":{}}""") with
            {
                Headers = [new Header(Contracts.Topics.TenantHeaderName, tenant)],
            };
        await pipeline.Results.PublishAsync([
            Result("wynik-ł", null),
            Result("other", "Łódź"u8.ToArray()),
            Result("", Encoding.UTF8.GetBytes(Noise(200_000))),
        ]);

        var processors = await pipeline.StartProcessorsAsync([.. AllConsumers, .. queues?.Settings ?? []]);
        var ingest = await pipeline.StartIngestAsync();
        await pipeline.WaitUntilStoredAsync(TimeSpan.FromSeconds(15));
        await pipeline.WaitForCountAsync(3, "control.tasks WHERE state >= 7");
        await pipeline.WaitForCountAsync(4, "pipeline.dead_letters WHERE consumer = 'analysis'");
        await pipeline.WaitForCountAsync(3, "pipeline.dead_letters WHERE consumer = 'results-postgres'");
        Assert.Equal(1, await pipeline.CountAsync("control.tasks WHERE result ->> 'value' = '2'"));
        Assert.Equal("José", await pipeline.Database.ValueAsync<string>("SELECT user_id FROM pipeline.events"));
        var deadLetters = await pipeline.Database.RowsAsync(
            "SELECT tenant, value FROM pipeline.dead_letters WHERE consumer = 'events-postgres' ORDER BY \"offset\"",
            r => (Tenant: r.GetString(0), Value: r.GetFieldValue<byte[]?>(1))
        );
        Assert.Equal(rejected.Select(r => r.Value), deadLetters.Select(d => d.Value));
        Assert.Equal(["default", @"\u0141\u00f3d\u017a", "café"], deadLetters.Select(d => d.Tenant));
        if (withAllServers)
        {
            await pipeline.WaitForCountAsync(0, "pipeline.dead_letters WHERE published_at IS NULL");
            await Until.TrueAsync("events-influx has passed all events", TimeSpan.FromSeconds(15), async () =>
            {
                using var response = await PipelineUnderTest.Http.GetAsync(new Uri(processors.Url, "health"));
                var health = JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
                return health["roads"]!["events-influx"]!.AsArray().Any(p => (long)p!["next_offset"]! == 4);
            });
        }

        Assert.Equal(422, (await PostAsync(ingest, "compute", JobCalls.Sum("ł", 1))).Status);
        await DoctorReportsAsync(ingest, processors, "server_encoding is LATIN1");
        await processors.WaitForLogAsync("server_encoding is LATIN1", TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task A_batch_that_exceeds_a_statement_timeout_shrinks_until_it_is_stored()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.Database.RowsAsync(
            """
            CREATE FUNCTION rev_1.slow() RETURNS trigger LANGUAGE plpgsql AS $$
                BEGIN PERFORM pg_sleep(600) FROM added HAVING count(*) > 10; RETURN NULL; END $$;
            CREATE TRIGGER slow AFTER INSERT ON rev_1.events REFERENCING NEW TABLE AS added EXECUTE FUNCTION rev_1.slow()
            """,
            _ => 0
        );
        await pipeline.Topic.PublishAsync(Enumerable.Range(0, 20).Select(_ => RecordOf(Event())));
        var connection = new Sinks.Postgres.PostgresOptions { ConnectionString = pipeline.Database.Uri }.Build("test");
        connection.Options = "-c statement_timeout=1s";

        var processors = await pipeline.StartProcessorsAsync(
            ("Pipeline__Postgres__ConnectionString", connection.ConnectionString)
        );

        await pipeline.WaitForCountAsync(20, "pipeline.events");
        Assert.NotNull(processors.Find("57014"));
    }

    [Fact]
    public async Task Without_the_TEMPORARY_privilege_events_are_stored_and_doctor_names_the_privilege()
    {
        await using var settings = new UnusualSettings();
        await using var pipeline = await PipelineUnderTest.CreateAsync(
            1,
            databaseOptions: await settings.CreateOwnerAsync()
        );
        var connection = await settings.ApplyAsync(pipeline.Database);
        var uri = new UriBuilder(connection.Item2);
        var privilege = $"TEMPORARY ON DATABASE {uri.Path[1..]}";
        await pipeline.Database.RowsAsync($"REVOKE {privilege} FROM PUBLIC, {uri.UserName}", _ => 0);
        var processors = await pipeline.StartProcessorsAsync(connection);
        var ingest = await pipeline.StartIngestAsync(connection);
        await pipeline.Topic.PublishAsync([RecordOf(Event())]);

        await DoctorReportsAsync(ingest, processors, "GRANT TEMPORARY");
        // Doctor can report the privilege before the schema exists.
        await pipeline.WaitForStoredOffsetsAsync(1);
        await pipeline.WaitForCountAsync(1, "pipeline.events");
    }
}
