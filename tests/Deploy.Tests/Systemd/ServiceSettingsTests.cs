using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Systemd;

/// <summary>The settings that the units rely on: credentials, and required authentication.</summary>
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

    public void Dispose() => _credentials.Delete(recursive: true);
}
