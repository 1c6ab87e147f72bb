using System.Diagnostics;
using System.Runtime.Versioning;
using YamlDotNet.RepresentationModel;

namespace Pipeline.Processors.Tests.Retries.RabbitMq;

/// <summary>
/// What compose/compose.yaml runs in RabbitMQ's container before the image's own entry point, with a stand-in for that.
/// </summary>
[SupportedOSPlatform("linux")]
public sealed class ComposeTests : IDisposable
{
    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-compose-").FullName;

    [Fact]
    public async Task Without_a_password_the_server_is_not_started_and_with_one_as_the_image_does_it()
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
        // A doubled dollar sign is how Compose is told to leave one alone.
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
