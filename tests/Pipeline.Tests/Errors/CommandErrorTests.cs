using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Pipeline.Pipeline.Tests.Reference;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Errors;

/// <summary>
/// Every command ends with one line that names a setting, and with a documented exit code. The commands come from the
/// command tree, so a new one is tested too.
/// </summary>
public sealed class CommandErrorTests : IDisposable
{
    const string Closed = "127.0.0.1:1",
        ClosedPostgres = "postgres://u@127.0.0.1:1/db",
        ConnectionString = "Pipeline:Postgres:ConnectionString";

    readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("command-errors-");

    [Fact]
    public async Task A_server_that_is_down_gives_exit_code_3()
    {
        await AssertIngestCommandsAsync($"http://{Closed}", 3, "--url");
        await AssertPostgresCommandsAsync(ClosedPostgres, 3, Closed);
    }

    [Fact]
    public async Task A_broker_that_is_down_gives_exit_code_3()
    {
        await using var store = await Store.MigratedAsync();
        await store.AcquireWriterAsync();
        string[] args = ["process", "--accept", "loss", Store.PartitionOf().Topic];
        await AssertFailsAsync(args, 3, ["Pipeline:Kafka:BootstrapServers"], HostSettings(store.Database.Uri));
        args = ["process", "--manage-topic", "efficiency.events"];
        await AssertFailsAsync(args, 3, ["Pipeline:Kafka:BootstrapServers"], HostSettings(store.Database.Uri));
    }

    [Fact]
    public async Task A_database_without_the_schema_gives_exit_code_1()
    {
        await using var store = await Store.EmptyAsync();
        await AssertFailsAsync(
            ["process", "--longest-duration"],
            1,
            ["pipeline migrate"],
            HostSettings(store.Database.Uri)
        );
    }

    [Fact]
    public async Task A_file_that_is_missing_or_a_folder_gives_exit_code_1()
    {
        foreach (var path in (string[])[Path.Combine(_folder.FullName, "missing"), _folder.FullName])
        foreach (var (command, args) in InProcessCommand.All(path))
            if (command.Arguments.Any(a => a.Name.StartsWith("FILE", StringComparison.Ordinal)))
                await AssertFailsAsync(
                    args,
                    1,
                    [path],
                    [.. HostSettings(ClosedPostgres), ("INGEST_URL", $"http://{Closed}")]
                );
    }

    [Fact]
    public Task A_wrong_password_gives_exit_code_1() =>
        AssertPostgresCommandsAsync(
            $"{new UriBuilder(TestServers.Postgres) { UserName = "nobody", Password = "wrong" }}",
            1,
            "password"
        );

    [Fact]
    public Task A_missing_database_gives_exit_code_1() =>
        AssertPostgresCommandsAsync($"{new UriBuilder(TestServers.Postgres) { Path = "missing" }}", 1, "\"missing\"");

    [Fact]
    [Slow]
    public async Task A_wrong_key_gives_exit_code_1()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Auth__Mode", "Keys"));
        await AssertIngestCommandsAsync($"{ingest.Url}", 1, "key", ("PIPELINE_API_KEY", "wrong"));
    }

    [Fact]
    public Task A_malformed_url_gives_exit_code_2() => AssertIngestCommandsAsync("http//127.0.0.1", 2, "--url");

    [Theory]
    [InlineData("PIPELINE_API_KEY_FILE", "/no/such/file")]
    [InlineData("PIPELINE_API_KEY_FILE", "/")]
    [InlineData("PIPELINE_API_KEY", "two\nlines")]
    public Task An_unusable_key_gives_exit_code_2(string variable, string value) =>
        AssertIngestCommandsAsync($"http://{Closed}", 2, variable, (variable, value));

    [Theory]
    [InlineData(200, 3)]
    [InlineData(502, 1)]
    public async Task An_html_page_is_not_taken_for_a_response_of_Ingest(int status, int exitCode)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        await using var proxy = builder.Build();
        proxy.Run(Results.Content("<html>Sign in</html>", "text/html", statusCode: status).ExecuteAsync);
        await proxy.StartAsync();
        await AssertIngestCommandsAsync(proxy.Urls.Single(), exitCode, "--url");
    }

    [Theory]
    [InlineData("ingest", "--urls=127.0.0.1:8080", "--urls")]
    [InlineData("process", "--urls=http://127.0.0.1:99999", "--urls")]
    [InlineData("all", "--processors-urls=8081", "--processors-urls")]
    [InlineData("ingest", $"--urls=http://{Closed}o80", "--urls")]
    [InlineData("all", "--Pipeline:Postgres:ConnectTimeout=soon", "Pipeline:Postgres:ConnectTimeout")]
    [InlineData("all", "--Pipeline:Kafka:BootstrapServers=", "Pipeline:Kafka:BootstrapServers")]
    [InlineData("all", "--Pipeline:Postgres:ConnectionString=", ConnectionString)]
    [InlineData("ingest", "--Pipeline:Kafka:DeliveryTimeout=soon", "Pipeline:Kafka:DeliveryTimeout")]
    [InlineData("migrate", "--Pipeline:Postgres:ConnectionString_FILE=/no/such/file", ConnectionString)]
    public Task An_invalid_setting_is_reported_once(string host, string setting, string named) =>
        AssertFailsAsync([host, "--validate", setting], 1, [named], HostSettings(ClosedPostgres));

    [Fact]
    public async Task Validate_warns_about_a_near_miss_and_about_hours_that_are_read_as_days()
    {
        var (exitCode, warnings) = await InProcessCommand.RunAsync(
            ["all", "--validate", "--Pipeline:Retention:Rows=48:00:00", "--Pipeline:Retention:Points=90d"],
            [.. HostSettings(ClosedPostgres), ("Pipeline_Auth_Mode", "Keys")]
        );
        Assert.Equal(0, exitCode);
        Assert.Collection(
            warnings,
            w => Assert.Contains("Pipeline__Auth__Mode", w, StringComparison.Ordinal),
            w => Assert.Contains("48 days", w, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("session.timeout.ms=45000")]
    [InlineData("queue.buffering.max.messages=500000")]
    [InlineData("acks=ALL")]
    [InlineData("enable.idempotence=1")]
    public async Task A_harmless_Kafka_client_setting_is_valid(string setting)
    {
        var (exitCode, errors) = await InProcessCommand.RunAsync(
            ["all", "--validate", $"--Pipeline:Kafka:Client:{setting}"],
            HostSettings(ClosedPostgres)
        );
        Assert.Empty(errors);
        Assert.Equal(0, exitCode);
    }

    [Fact]
    public async Task The_longest_duration_accepts_units()
    {
        await using var store = await Store.MigratedAsync();
        await InProcessCommand.RunAsync(["process", "--longest-duration", "1h30m"], HostSettings(store.Database.Uri));
        Assert.Equal(5_400_000, await store.Database.ValueAsync<int>("SELECT duration_max_ms FROM control.counting"));
    }

    [Theory]
    [InlineData("lag", "--url", "http")]
    [InlineData("lag", "--url", "htp")]
    [InlineData("doctor --servers", "--processors-url", "http")]
    public async Task An_error_hides_the_password_in_a_url(string command, string option, string scheme)
    {
        var (_, errors) = await InProcessCommand.RunAsync([
            .. command.Split(' '),
            option,
            $"{scheme}://u:secret@{Closed}",
        ]);
        Assert.Contains(Closed, Assert.Single(errors), StringComparison.Ordinal);
        Assert.DoesNotContain("secret", errors[0], StringComparison.Ordinal);
    }

    async Task AssertIngestCommandsAsync(string url, int exitCode, string named, params (string, string)[] variables)
    {
        (string, string)[] all = [("INGEST_URL", url), ("PROCESSORS_URL", url), .. variables];
        var commands = Commands(usesIngest: true);
        Assert.Contains(["dlq", "list"], commands);
        foreach (var args in commands.Where(c => c[0] != "doctor"))
        {
            // Where --url is required, it is the address of a tool.
            var hasToolUrl = args.Any(a => a.StartsWith("--url=", StringComparison.Ordinal));
            await AssertFailsAsync(args, exitCode, [hasToolUrl && named == "--url" ? "--ingest-url" : named], all);
        }
        // An unreachable host is one of the findings that doctor prints on standard output.
        var doctor = await InProcessCommand.RunAsync(["doctor"], all);
        Assert.InRange(doctor.ExitCode, 1, 2);
        Assert.InRange(doctor.Errors.Length, 0, 1);
    }

    async Task AssertPostgresCommandsAsync(string uri, int exitCode, string named)
    {
        List<string[]> commands =
        [
            .. Commands(usesIngest: false).Where(c => c[0] is not ("completion" or "deploy")),
            ["migrate"],
            ["ingest", "--migrate"],
            ["all", "--migrate"],
            .. ProductAssemblies
                .Host("Processors")
                .Commands.Select(c =>
                    c.Word switch
                    {
                        "--accept" => ["process", c.Word, "loss", "t"],
                        "--manage-topic" => ["process", c.Word, "efficiency.events"],
                        _ => (string[])["process", c.Word],
                    }
                ),
        ];
        Assert.Contains(["audit", "verify"], commands);
        foreach (var args in commands)
            await AssertFailsAsync(
                [.. args, $"--{ConnectionString}={uri}"],
                exitCode,
                [named, ConnectionString],
                [.. HostSettings(""), ("Pipeline__Audit__Key", new string('a', 64))]
            );
    }

    List<string[]> Commands(bool usesIngest)
    {
        var file = Path.Combine(_folder.FullName, "input.dump");
        // The signature of pg_dump's format, which restore checks before it connects.
        File.WriteAllText(file, "PGDMP");
        return
        [
            .. InProcessCommand
                .All(file)
                .Where(c => c.Command.Options.Any(o => o.Name == "--url") == usesIngest)
                .Select(c => c.Args),
        ];
    }

    static (string, string)[] HostSettings(string postgres) =>
        [
            ("Pipeline__Kafka__BootstrapServers", Closed),
            ("Pipeline__Postgres__ConnectionString", postgres),
            ("Pipeline__Processors__Roles", "events-postgres"),
        ];

    static async Task AssertFailsAsync(string[] args, int expected, string[] named, (string, string)[] variables)
    {
        var (exitCode, errors) = await InProcessCommand.RunAsync(args, variables);
        Assert.True(
            exitCode == expected && errors is [var line] && named.All(n => line.Contains(n, StringComparison.Ordinal)),
            $"pipeline {string.Join(' ', args)} exited with {exitCode}:\n{string.Join('\n', errors)}"
        );
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
