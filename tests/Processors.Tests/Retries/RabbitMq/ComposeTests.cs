using System.Diagnostics;
using System.Runtime.Versioning;
using YamlDotNet.RepresentationModel;

namespace Pipeline.Processors.Tests.Retries.RabbitMq;

/// <summary>
/// Runs the script that compose/compose.yaml puts before the entry point of the RabbitMQ image, with a stub for that
/// entry point.
/// </summary>
[SupportedOSPlatform("linux")]
public sealed class ComposeTests : IDisposable
{
    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-compose-").FullName;

    [Fact]
    public async Task The_script_starts_RabbitMQ_only_if_a_password_is_set()
    {
        var entryPoint = Path.Combine(_folder, "docker-entrypoint.sh");
        await File.WriteAllTextAsync(entryPoint, "#!/bin/sh\necho \"started $*, password $RABBITMQ_DEFAULT_PASS\"\n");
        File.SetUnixFileMode(entryPoint, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        Directory.CreateDirectory(Path.Combine(_folder, "conf.d"));
        Directory.CreateSymbolicLink(
            Path.Combine(_folder, "pipeline"),
            Path.Combine(Repository.Root, "compose", "rabbitmq")
        );
        var (code, output) = await RunAsync("");
        Assert.Equal(1, code);
        Assert.StartsWith("RABBITMQ_PASSWORD is not set", output, StringComparison.Ordinal);
        Assert.Equal((0, "started rabbitmq-server, password a b"), await RunAsync("a b"));
        foreach (var copy in (string[])["conf.d/20-pipeline.conf", "advanced.config"])
            Assert.True(File.GetUnixFileMode(Path.Combine(_folder, copy)).HasFlag(UnixFileMode.OtherRead), copy);
    }

    async Task<(int Code, string Output)> RunAsync(string password)
    {
        var file = new YamlStream();
        file.Load(
            new StringReader(await File.ReadAllTextAsync(Path.Combine(Repository.Root, "compose", "compose.yaml")))
        );
        var server = file.Documents[0].RootNode["services"]["rabbitmq"];
        // Compose escapes a dollar sign by doubling it.
        var command = ((YamlSequenceNode)server["entrypoint"])
            .Concat((YamlSequenceNode)server["command"])
            .Select(n => ((YamlScalarNode)n).Value!.Replace("$$", "$", StringComparison.Ordinal))
            .Select(word => word.Replace("/etc/rabbitmq", _folder, StringComparison.Ordinal))
            .ToList();
        var start = new ProcessStartInfo(command[0], command.Skip(1))
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{_folder}:{Environment.GetEnvironmentVariable("PATH")}";
        start.Environment["RABBITMQ_DEFAULT_PASS"] = password;
        using var process = Process.Start(start)!;
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return (process.ExitCode, (await output + await errors).Trim());
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
