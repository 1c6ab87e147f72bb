using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Commands;

/// <summary><c>pipeline doctor</c> and <c>pipeline lag</c> during an incident.</summary>
[Slow]
public sealed class DoctorCommandTests
{
    [Fact]
    [Release]
    [ChildProcess("Processors")]
    public async Task Doctor_names_the_unavailable_server_and_lag_shows_the_backlog()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var (relay, uri) = TcpProxy.InFrontOf(pipeline.Database.Uri);
        await using var _ = relay;
        var processors = await pipeline.StartProcessorsAsync(
            ("Pipeline__Postgres__ConnectionString", uri),
            PipelineUnderTest.DefaultConnectTimeout
        );
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        await pipeline.Topic.PublishAsync(
            Load.Records(Support.Oracle.RealEvents.Sample(100), 1, 1, CurrentTest.NewRandom())
        );
        await pipeline.WaitUntilStoredAsync();
        async Task<(int Code, string Findings)> RunDoctorAsync()
        {
            var (code, stdout) = await CommandLineTests.RunAsync(
                ingest.Url,
                "doctor",
                "--processors-url",
                $"{processors.Url}",
                "--json"
            );
            return (
                code,
                string.Join('\n', JsonNode.Parse(stdout)!.AsArray().Select(f => $"{f!["host"]}: {f["finding"]}"))
            );
        }
        await Until.DoneAsync("doctor has no findings", RunDoctorAsync, a => a is (0, ""));

        var (code, table) = await CommandLineTests.RunAsync(
            ingest.Url,
            "doctor",
            "--servers",
            "--processors-url",
            $"{processors.Url}"
        );
        Assert.Equal(0, code);
        Assert.Matches(@"\npostgres\t127\.0\.0\.1:\d+\t\d+\.\d+\t\d{6,}\t", table);
        (code, table) = await CommandLineTests.RunAsync(ingest.Url, "export", "metrics", "--set", "columns=events");
        Assert.Equal(0, code);
        Assert.StartsWith("events\r\n", table.TrimStart('\uFEFF'), StringComparison.Ordinal);

        (code, table) = await CommandLineTests.RunAsync(ingest.Url, "topics");
        Assert.Equal(0, code);
        Assert.Contains($"{pipeline.Topic.Name}\tevents\t1\t1\t1\t", table, StringComparison.Ordinal);

        relay.Pause();
        await pipeline.Topic.PublishAsync(
            Load.Records(Support.Oracle.RealEvents.Sample(50), 1, 1, CurrentTest.NewRandom())
        );
        await Until.DoneAsync("doctor reports that PostgreSQL is unavailable", RunDoctorAsync, a =>
            a.Code == 1 && a.Findings.Contains("processors: postgres is unavailable", StringComparison.Ordinal)
        );
        await Until.DoneAsync(
            "lag shows the backlog",
            async () => (await CommandLineTests.RunAsync(ingest.Url, "lag")).Output.Split('\n')[1],
            line => line == $"0\t0\t100\t150\t50\t{pipeline.Topic.Name}"
        );
        await processors.KillAsync();
        Assert.Contains("processors: is not responding", (await RunDoctorAsync()).Findings, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Doctor_reports_a_token_that_InfluxDB_rejects_before_any_event_arrives()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        if (pipeline.Influx!.Settings["Pipeline__Influx__Api"] == "v1")
            Assert.Skip("The InfluxDB 1.x of the test run doesn't check credentials.");
        var token = ("Pipeline__Influx__Token", "not-the-right-token");
        var processors = await pipeline.StartProcessorsAsync(token);
        var ingest = await pipeline.StartIngestAsync(token);
        string[] doctor = ["doctor", "--processors-url", $"{processors.Url}"];
        await Until.DoneAsync(
            "both hosts report the 401",
            () => CommandLineTests.RunAsync(ingest.Url, [.. doctor, "--json"]),
            result =>
                result.Output.Contains("rejects writes: 401 ", StringComparison.Ordinal)
                && result.Output.Contains("cannot query InfluxDB: 401 ", StringComparison.Ordinal)
        );
        var (code, output) = await CommandLineTests.RunAsync(ingest.Url, doctor);
        Assert.Equal(1, code);
        Assert.Matches(
            "^influxdb, .*ingest\t.*rejects writes: 401 .*Pipeline:Influx:Token",
            Assert.Single(output.Trim().Split('\n')[1..])
        );
    }

    [Fact]
    public async Task Doctor_blames_PostgreSQL_instead_of_the_key_when_hosts_cannot_read_the_keys()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        (string, string)[] settings =
        [
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Postgres__ConnectionString", "postgres://pipeline@127.0.0.1:1/pipeline"),
        ];
        var processors = await pipeline.StartProcessorsAsync([
            .. settings,
            ("Pipeline__Kafka__EventTopics__0__TrustHeaders", "true"),
            ("Pipeline__Kafka__RequestTopics__0__TrustHeaders", "true"),
        ]);
        var ingest = await pipeline.LaunchIngestAsync(settings);
        var (code, output) = await Until.DoneAsync(
            "both hosts name PostgreSQL",
            () =>
                pipeline.CommandAsync(
                    "Cli",
                    ["doctor", "--url", $"{ingest.Url}", "--processors-url", $"{processors.Url}"],
                    ("PIPELINE_API_KEY", Hosting.Access.NewKeyText.Make().Text)
                ),
            result => Regex.IsMatch(result.Output, "ingest, processors\t[^\t]*PostgreSQL is unavailable")
        );
        Assert.Equal(1, code);
        Assert.DoesNotContain("PIPELINE_API_KEY", output, StringComparison.Ordinal);
    }

    /// <summary>A stub stands in for both hosts, because these states last only seconds in real ones.</summary>
    [Fact]
    public async Task Doctor_names_the_cause_of_retries_open_breakers_and_unavailable_engines()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        await using var hosts = builder.Build();
        hosts.MapGet("/health", () => Results.Text(
                """
                {"status":"healthy","in_flight_bytes":0,"dependencies":{"postgres":{"healthy":true}},
                "engines":[{"address":"a","last_error":"refused"},{"address":"b","last_error":null}],
                "breakers":{"influxdb":{"state":"open","last_error":"401 Unauthorized"},"kafka":{"state":"closed"},
                "postgres":{"state":"open","last_error":"28P01: wrong password"}},
                "roads":{"events-influx":[{"state":"running"},{"state":"waiting","last_error":"disk full"}],
                "events-postgres":[{"state":"waiting","last_error":"timeout","failures":{"dependency":"postgres"}}]}}
                """
            ));
        hosts.MapGet("/health/delivery", () => Results.Text("""{"code":"store_unavailable"}""", statusCode: 503));
        await hosts.StartAsync(TestContext.Current.CancellationToken);
        var url = new Uri(hosts.Urls.Single());
        var (code, output) = await CommandLineTests.RunAsync(url, "doctor", "--processors-url", $"{url}");
        Assert.Equal(1, code);
        Assert.Collection(
            output.Trim().Split('\n')[1..],
            line => Assert.Matches("breaker of postgres is open.*28P01.*check the user, password", line),
            line => Assert.Matches("breaker of influxdb is open.*401 .*Pipeline:Influx:Token", line),
            line => Assert.Matches("events-influx is retrying.*disk full", line),
            line => Assert.Matches("engine a is unavailable: refused.*Pipeline:Analysis:Engines", line),
            line => Assert.Matches("cannot read traffic rules and dead letters.*pipeline migrate", line)
        );
    }

    [Theory]
    [InlineData("health/instances", """{"processors":[],"findings":[{"host":"kafka","cause":"of_a_later_release"}]}""")]
    [InlineData("health/delivery", "<html>Sign in</html>")]
    [InlineData("health/delivery", """{"traffic_rules":[]}""")]
    [InlineData("health/delivery", """{"status":504,"code":"query_too_slow","detail":"The query took too long."}""")]
    [InlineData("health/servers", "{}")]
    public async Task A_response_that_the_doctor_cannot_read_is_a_finding(string path, string response)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        await using var hosts = builder.Build();
        hosts.MapGet("/health", () => Results.Text("""{"status":"healthy","in_flight_bytes":0,"roads":{}}"""));
        hosts.MapGet(path, () => Results.Text(response));
        await hosts.StartAsync(TestContext.Current.CancellationToken);
        var url = new Uri(hosts.Urls.Single());
        var (code, output) = await CommandLineTests.RunAsync(url, "doctor", "--processors-url", $"{url}");
        Assert.Equal(1, code);
        Assert.Contains($"/{path} can't be read", Assert.Single(output.Trim().Split('\n')[1..]));
    }

    [Theory]
    [InlineData("53300: sorry, too many clients already")]
    [InlineData("The connection pool has been exhausted, either raise 'Max Pool Size' (currently 20)")]
    public void The_fix_for_a_connection_limit_names_the_limit(string error) =>
        Assert.Contains("max_connections", Operations.Doctor.Remedies.For("postgres", error));

    [Theory]
    [InlineData("topic_changed", "--accept new_log events 3")]
    [InlineData("records_expired", "--accept loss events 3")]
    [InlineData("other", "docs/operate/lost-records.md")]
    public async Task The_fix_for_a_stopped_partition_depends_on_the_code_of_its_error(string code, string fix)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        await using var hosts = builder.Build();
        var health = $$$"""
            {"status":"unhealthy","in_flight_bytes":0,"roads":{"events-postgres":[
            {"state":"stopped","topic":"events","partition":3,"last_error":"Any text. ({{{code}}})"}]}}
            """;
        hosts.MapGet("/health", () => Results.Text(health));
        await hosts.StartAsync(TestContext.Current.CancellationToken);
        var url = new Uri(hosts.Urls.Single());
        var (_, output) = await CommandLineTests.RunAsync(url, "doctor", "--processors-url", $"{url}");
        Assert.Contains(fix, output, StringComparison.Ordinal);
    }

    /// <summary>A stub responds for both hosts, so that the test doesn't have to fill a disk.</summary>
    [Fact]
    public async Task Doctor_reports_outdated_and_nearly_full_servers_with_a_fix()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        await using var hosts = builder.Build();
        hosts.MapGet("/health", () => Results.Text("""{"status":"healthy","in_flight_bytes":0,"roads":{}}"""));
        hosts.MapGet("/health/servers", () => Results.Text(
                """
                {"servers":[
                {"server":"kafka","address":"b1:9092 /data","free_bytes":4000000000,"total_bytes":100000000000},
                {"server":"kafka","address":"b2:9092 /data","free_bytes":6000000000,"total_bytes":100000000000},
                {"server":"kafka","address":"b3:9092","problem":"it refuses"},
                {"server":"postgres","address":"db:5432","version":"13.9","version_min":"14.0","data_bytes":1},
                {"server":"rabbitmq","address":"rabbit@a","version":"4.1.0","version_min":"3.10","free_bytes":90000000,"free_bytes_min":50000000},
                {"server":"rabbitmq","address":"rabbit@b","version":"4.1.0","version_min":"3.10","free_bytes":900000000,"free_bytes_min":50000000},
                {"server":"rabbitmq","address":"rabbit@c","version":"4.1.0","version_min":"3.10","problem":"the node does not run"},
                {"server":"rabbitmq","problem":"the management API answers 401"}]}
                """
            ));
        await hosts.StartAsync(TestContext.Current.CancellationToken);
        var url = new Uri(hosts.Urls.Single());
        var (code, stdout) = await CommandLineTests.RunAsync(url, "doctor", "--processors-url", $"{url}");
        Assert.Equal(1, code);
        Assert.Equal(
            [
                "kafka\tb1:9092 /data has 4 GB of free disk space\tsee docs/alerts.md, \"DiskFull\"",
                "postgres\tdb:5432 is version 13.9\tupgrade to 14.0 or later; see docs/install/servers.md, \"Supported versions\"",
                "rabbitmq\trabbit@a has 0.09 GB of free disk space; below 0.05 GB it blocks publishers\tsee docs/alerts.md, \"DiskFull\"",
                "rabbitmq\trabbit@c: the node does not run\tstart the node",
                "rabbitmq\tcannot read the free disk space: the management API answers 401\tcorrect Pipeline:RabbitMq:ManagementUrl, or give its user the monitoring tag",
            ],
            stdout.Trim().Split('\n')[1..]
        );
    }
}
