using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Systemd;

/// <summary>The settings that the units rely on: credentials, addresses and required authentication.</summary>
public sealed class ServiceSettingsTests : IDisposable
{
    readonly DirectoryInfo _credentials = Directory.CreateTempSubdirectory("credentials");

    [Theory]
    [InlineData("setting_Pipeline__Auth__Mode", "Keys\r\n", 0, "configuration: valid")]
    [InlineData("setting_Pipeline__Auth__Mode", "None", 1, "Mode must be Keys")]
    [InlineData("Pipeline__Auth__Mode", "Keys", 1, "Mode must be Keys")]
    [InlineData("setting_Pipeline__Auth__Mod", "Keys", 1, "Did you mean")]
    public async Task Required_authentication_checks_the_mode_that_a_credential_sets(
        string credential,
        string value,
        int exitCode,
        string message
    )
    {
        await File.WriteAllTextAsync(Path.Combine(_credentials.FullName, credential), value);
        await using var host = new HostProcess(
            "Cli",
            new Dictionary<string, string>
            {
                ["CREDENTIALS_DIRECTORY"] = _credentials.FullName,
                ["Pipeline__Kafka__BootstrapServers"] = "127.0.0.1:1",
                ["Pipeline__Postgres__ConnectionString"] = "Host=127.0.0.1;Port=1",
                ["Pipeline__Auth__Mode"] = "None",
                ["Pipeline__Auth__Required"] = "true",
                ["Pipeline__Auth__AllowAnonymous"] = "true",
            },
            "ingest",
            "--validate"
        );

        Assert.Equal(exitCode, await host.WaitForCompletionAsync());
        Assert.Contains(message, host.Output);
    }

    [Theory]
    [InlineData("pipeline-ingest@8090.service", "", "--urls=${INGEST_SCHEME}://${INGEST_ADDRESS}:8090")]
    [InlineData("pipeline-processors@8091.service", "", "--urls=http://${PROCESSORS_ADDRESS}:8091")]
    [InlineData(
        "pipeline.service",
        "ExecStart=\nExecStart=/pipeline all \"--urls=http://pipeline.example:8080\" \\\n  --processors-urls=http://${NAME}:8081",
        "--urls=http://pipeline.example:8080\n--processors-urls=http://${NAME}:8081"
    )]
    public async Task Deploy_checks_the_addresses_that_a_unit_starts_with(string unit, string dropIn, string options)
    {
        var units = _credentials.CreateSubdirectory("etc/systemd/system");
        await File.WriteAllTextAsync($"{units.CreateSubdirectory($"{unit}.d")}/own.conf", $"[Service]\n{dropIn}\n");

        var (exitCode, output) = await Bash.RunAsync(
            $"cd deploy/systemd && cp *.service {units} && . lib/common.sh && . lib/run.sh && . lib/stage.sh && address_options {_credentials} {unit}",
            TimeSpan.FromMinutes(1)
        );

        Assert.Equal((0, options), (exitCode, output.Trim()));
    }

    public void Dispose() => _credentials.Delete(recursive: true);
}
