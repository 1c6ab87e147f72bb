using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Security;

/// <summary>A host without keys must not listen on a network address. These tests only check settings.</summary>
public sealed class ExposureTests
{
    const string AllowAnonymous = "Pipeline:Auth:AllowAnonymous";

    static readonly (string, string)[] Servers =
    [
        ("Pipeline__Kafka__BootstrapServers", "127.0.0.1:1"),
        ("Pipeline__Postgres__ConnectionString", "Host=127.0.0.1;Port=1"),
        ("Pipeline__Analysis__Python", "off"),
    ];

    [Theory]
    [InlineData("ingest --urls=http://127.0.0.1:8080;http://pipeline.example:8001", "http://pipeline.example:8001")]
    [InlineData("ingest --http_ports=8080", "*:8080")]
    [InlineData("ingest --https_ports=8443", "*:8443")]
    [InlineData(
        "ingest --urls=http://[::1]:8080 --Kestrel:Endpoints:A:Url=http://pipeline.example:8080",
        "http://pipeline.example:8080"
    )]
    [InlineData(
        "ingest --urls=http://pipeline.example:80 --Kestrel:Endpoints:A:Url=http://[::1]:80 --preferHostingUrls=true",
        "http://pipeline.example:80"
    )]
    [InlineData("process --roles=engine --http_ports=8080", "*:8080")]
    [InlineData("process --roles=engine --Pipeline:Analysis:GrpcAddress=[::]:50051", "[::]:50051")]
    [InlineData("all --urls=http://pipeline.example:8080", "http://pipeline.example:8080")]
    [InlineData("all --processors-urls=http://pipeline.example:8081", "http://pipeline.example:8081")]
    public async Task A_network_address_is_an_error_unless_anonymous_access_is_allowed(string command, string address)
    {
        var (exitCode, _, error) = await RunAsync($"{command} --validate");
        Assert.Equal(1, exitCode);
        Assert.Contains(address, Assert.Single(error.Split('\n'), line => line.Contains(AllowAnonymous)));
        Assert.Equal(0, (await RunAsync($"{command} --validate --{AllowAnonymous}=true")).ExitCode);
    }

    [Theory]
    [InlineData("ingest --urls=http://localhost:8080;http://127.0.0.2:8080;http://[::1]:8080;http://unix:/tmp/a.sock")]
    [InlineData("ingest --http_ports=8080 --urls=http://127.0.0.1:8080")]
    [InlineData("ingest --http_ports=8080 --Kestrel:Endpoints:A:Url=http://127.0.0.1:8080")]
    [InlineData("ingest --http_ports=8080 --Pipeline:Auth:Mode=Keys")]
    [InlineData("process --roles=events-postgres --Pipeline:Analysis:GrpcAddress=[::]:50051")]
    [InlineData("all --http_ports=8080 --urls=http://127.0.0.1:8080")]
    public async Task Keys_loopback_addresses_and_unused_addresses_are_valid(string command)
    {
        var (exitCode, _, error) = await RunAsync($"{command} --validate");
        Assert.True(exitCode == 0, error);
    }

    [Theory]
    [InlineData("ingest")]
    [InlineData("process --roles=events-postgres")]
    [InlineData("all")]
    public async Task The_host_exits_before_it_starts_anything(string host)
    {
        // Kestrel rejects an address with a path, so this test opens no port even if the check is missing.
        var (exitCode, output, error) = await RunAsync($"{host} --urls=http://pipeline.example:0/path");
        Assert.Equal((1, ""), (exitCode, output));
        Assert.Contains(AllowAnonymous, error);
    }

    [Theory]
    [InlineData("migrate")]
    [InlineData("process --longest-duration 2h")]
    public async Task A_command_runs_with_the_addresses_of_a_container(string command)
    {
        const int Unreachable = 3;
        var (exitCode, _, error) = await PipelineCommand.RunAsync(
            command.Split(' '),
            [.. Servers, ("ASPNETCORE_HTTP_PORTS", "8080")]
        );
        Assert.True(exitCode == Unreachable, error);
    }

    static Task<(int ExitCode, string Output, string Error)> RunAsync(string command) =>
        PipelineCommand.RunAsync(command.Split(' '), Servers);
}
