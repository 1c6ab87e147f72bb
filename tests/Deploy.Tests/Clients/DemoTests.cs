using System.Diagnostics;
using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Clients;

[Release]
[ChildProcess]
public sealed class DemoTests
{
    const string Setting = "Pipeline__Postgres__ConnectionString",
        Conserved = "conservation difference: 0, so no event is missing",
        SelectSchemas =
            "SELECT string_agg(nspname, ' ') FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema)'";

    readonly string _name = $"demo_{Guid.NewGuid():N}";

    [Fact]
    public async Task The_installed_tool_shows_a_team_beside_a_production_installation_and_leaves_nothing_behind()
    {
        await using var production = await TestDatabase.CreateAsync(_name);
        await production.RowsAsync("CREATE TABLE invoices AS SELECT 42 AS total", _ => 0);
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var taken = ((IPEndPoint)server.LocalEndpoint).Port;
        using var folder = new OutsideFolder();
        await InstallToolAsync(folder);
        await File.WriteAllTextAsync($"{folder.Path}/postgres", production.Uri + "\r\n");
        var start = new ProcessStartInfo(
            "bash",
            ["-c", $"exec env --default-signal=INT tool/pipeline demo --port {taken} 2>&1"]
        )
        {
            WorkingDirectory = folder.Path,
            RedirectStandardOutput = true,
            Environment =
            {
                [$"{Setting}_FILE"] = $"{folder.Path}/postgres",
                ["Pipeline__Kafka__BootstrapServers"] = $"127.0.0.1:{taken}",
                ["Pipeline__Kafka__Client__security_protocol"] = "SSL",
                ["Pipeline__RabbitMq__Uri"] = $"amqp://127.0.0.1:{taken}",
                ["Pipeline__Influx__Url"] = $"http://127.0.0.1:{taken}",
                ["Pipeline__Influx__Token_FILE"] = $"{folder.Path}/missing",
                ["Pipeline__Auth__Mode"] = "Keys",
                ["Kestrel__Endpoints__Http__Url"] = $"http://127.0.0.1:{taken}",
                ["ASPNETCORE_URLS"] = $"http://127.0.0.1:{taken}",
                ["OTEL_EXPORTER_OTLP_ENDPOINT"] = $"http://127.0.0.1:{taken}",
                ["http_proxy"] = $"http://127.0.0.1:{taken}",
            },
        };
        using var demo = Process.Start(start)!;
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(15));
        var output = "";
        try
        {
            while (!output.Contains("Press Ctrl-C", StringComparison.Ordinal))
                output +=
                    (await demo.StandardOutput.ReadLineAsync(deadline.Token) ?? throw new IOException(output)) + "\n";
            Assert.Contains(Conserved, output, StringComparison.Ordinal);
            var console = new Uri(Regex.Match(output, @"http://127.0.0.1:\d+/console").Value);
            await AssertTeamAsync(console);
            await RunningDemo.AssertEveryPageHasDataAsync(console);
        }
        finally
        {
            await Bash.RunAsync($"kill -INT {demo.Id}", TimeSpan.FromMinutes(1));
            CurrentTest.Log(output + await demo.StandardOutput.ReadToEndAsync(deadline.Token));
            await demo.WaitForExitAsync(deadline.Token);
        }

        Assert.Equal(0, demo.ExitCode);
        Assert.False(server.Pending(), "The demo connected to a production server.");
        var own = Regex.Match(output, "pipeline_demo_[0-9a-f]{8}");
        Assert.True(own.Success);
        Assert.Equal(
            0,
            await production.ValueAsync<long>("SELECT count(*) FROM pg_database WHERE datname = $1", own.Value)
        );
        Assert.Equal("public", await production.ValueAsync<string>(SelectSchemas));
        Assert.Equal(42, await production.ValueAsync<int>("SELECT total FROM invoices"));
    }

    /// <summary>Packing takes long, so this also checks the package and the tool's other commands.</summary>
    static async Task InstallToolAsync(OutsideFolder folder)
    {
        var output = await folder.RunAsync(
            """
            dotnet pack "$REPO/src/Cli" --no-build -c Release -o packages --disable-build-servers -m:1 \
                -p:PublishDir="$PWD/publish/" -p:NuspecOutputPath="$PWD/nuspec/"
            NUGET_PACKAGES=$PWD/.cache dotnet tool install --tool-path tool --source packages Pipeline.Cli
            tool/pipeline process --help
            tool/pipeline completion zsh
            """
        );
        Assert.Contains("Pipeline:Postgres", output, StringComparison.Ordinal);
        Assert.EndsWith("compdef _pipeline pipeline\n", output, StringComparison.Ordinal);
        await using var package = await ZipFile.OpenReadAsync(Directory.GetFiles($"{folder.Path}/packages").Single());
        Assert.NotNull(package.GetEntry("README.md"));
        using var manifest = new StreamReader(await package.GetEntry("Pipeline.Cli.nuspec")!.OpenAsync());
        Assert.Contains(">MIT</license>", await manifest.ReadToEndAsync(), StringComparison.Ordinal);
    }

    static async Task AssertTeamAsync(Uri console)
    {
        using var http = new HttpClient { BaseAddress = console };
        Assert.Contains("<html", await http.GetStringAsync(console), StringComparison.Ordinal);
        var projects = (await http.GetFromJsonAsync<JsonNode>("/api/v1/stats/projects"))!["projects"]!.AsArray();
        Assert.Equal(
            ["at_risk", "late", "on_track"],
            projects.Select(p => $"{p!["status"]}").Order(StringComparer.Ordinal)
        );
        var names = await http.GetStringAsync("/api/v1/names");
        Assert.Contains("Ada Okafor", names, StringComparison.Ordinal);
        Assert.Contains("Street pilot", names, StringComparison.Ordinal);
        var sensors = (
            await http.GetFromJsonAsync<JsonNode>(
                "/api/v1/stats/events/series?name=lidar_frame_loaded&value=data.points&group_by=data.sensor"
            )
        )!["rows"]!.AsArray();
        Assert.Equal(3, sensors.Count(row => (double?)row!["p95"] > 0));
        Assert.InRange(sensors.Sum(row => (int)row!["count"]!), 200, 1000);
        var labeled = await Until.DoneAsync(
            "the labels are analyzed",
            async () => (await http.GetFromJsonAsync<JsonNode>("/api/v1/stats/agreement"))!["projects"]!.AsArray(),
            all => all.All(p => (bool)p!["is_current"]!)
        );
        Assert.Equal(projects.Count, labeled.Count);
        var needHelp = labeled.SelectMany(p => p!["questions"]!.AsArray()).SelectMany(q => q!["people"]!.AsArray());
        Assert.Equal(["Ada Okafor"], needHelp.Select(person => $"{person!["user_name"]}").Distinct());
        foreach (var (host, status) in new[] { ("localhost", 200), ("host.docker.internal", 200), ("other.test", 403) })
        {
            http.DefaultRequestHeaders.Host = $"{host}:{console.Port}";
            using var response = await http.GetAsync("/api/v1/names");
            Assert.Equal(status, (int)response.StatusCode);
        }
    }

    [Fact]
    public async Task Without_CREATEDB_the_demo_cleans_up_an_empty_database_and_rejects_one_with_data()
    {
        await using var database = await TestDatabase.CreateAsync(_name);
        await database.RowsAsync(
            $"CREATE ROLE {_name} LOGIN PASSWORD 'demo-password'; GRANT CREATE ON DATABASE {_name} TO {_name}",
            _ => 0
        );
        var address = $"postgres://{_name}:demo-password@{new Uri(database.Uri).Authority}/{_name}";
        try
        {
            await using (var interrupted = Demo(address))
            {
                await interrupted.WaitForLogAsync("Sending", TimeSpan.FromMinutes(10));
                await AssertFailsAsync(address, 1, "Another demo is using");
                interrupted.Signal(HostProcess.SigTerm);
                Assert.Contains(await interrupted.WaitForCompletionAsync(), (int[])[0, 130]);
            }
            Assert.Equal("public", await database.ValueAsync<string>(SelectSchemas));

            await using (var second = Demo(address, "--exit"))
            {
                Assert.True(await second.WaitForExitAsync(TimeSpan.FromMinutes(15)) == 0, second.Output);
                Assert.Contains(Conserved, second.Output, StringComparison.Ordinal);
                Assert.Matches(@"median \(C#\): .* [1-9]\d*\.\d ", second.Output);
            }
            Assert.Equal("public", await database.ValueAsync<string>(SelectSchemas));

            await database.RowsAsync("CREATE TABLE invoices AS SELECT 42 AS total", _ => 0);
            await AssertFailsAsync(address, 1, "is not empty");
            await database.RowsAsync("CREATE SCHEMA pipeline; ALTER TABLE invoices SET SCHEMA pipeline", _ => 0);
            await AssertFailsAsync(address, 1, "is not empty");
            Assert.Equal(42, await database.ValueAsync<int>("SELECT total FROM pipeline.invoices"));
        }
        finally
        {
            await database.DropRoleAsync(_name);
        }
    }

    [Fact]
    public async Task A_missing_or_wrong_address_gets_one_line_with_the_cause()
    {
        var server = new Uri(TestServers.Postgres);
        await AssertFailsAsync("", 2, "Pass --postgres");
        await AssertFailsAsync("127.0.0.1:5432", 2, "Expected an address like postgres://");
        await AssertFailsAsync($"postgres://ada:wrong-password@127.0.0.1:{Ports.Free()}", 3, "Connection refused");
        await AssertFailsAsync(
            $"postgres://{_name}:wrong-password@{server.Authority}",
            1,
            "Check the user and password"
        );
        await AssertFailsAsync($"postgres://{server.UserInfo}@{server.Authority}/{_name}", 1, "does not exist");
    }

    static async Task AssertFailsAsync(string address, int exitCode, string cause)
    {
        await using var demo = Demo(address, "--exit");
        Assert.Equal(exitCode, await demo.WaitForCompletionAsync());
        Assert.Contains(cause, Assert.Single(demo.Output.Split('\n')), StringComparison.Ordinal);
    }

    /// <summary>Disposing it fails the test if it printed the password.</summary>
    static HostProcess Demo(string address, params string[] options) =>
        new("Cli", [new(Setting, address)], ["demo", .. options]);
}
