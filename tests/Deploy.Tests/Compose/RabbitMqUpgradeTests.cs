using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Compose;

/// <summary>Which data the server starts with. <c>./dev test --compose</c> tests the conversion itself.</summary>
public sealed class RabbitMqUpgradeTests : IDisposable
{
    const string Flags313 = "[quorum_queue,\n stream_queue].",
        Flags42 = "[khepri_db,\n quorum_queue,\n 'rabbitmq_4.2.0'].";

    readonly string _volume = Directory.CreateTempSubdirectory("pipeline-rabbitmq-").FullName;

    [Fact]
    public async Task A_new_server_switches_to_the_converted_copy_and_keeps_the_original()
    {
        Create("mnesia", Flags313);
        Create("mnesia.new", Flags42);

        Assert.Equal(0, (await AdoptAsync("4.4.1")).ExitCode);

        Assert.Equal([("mnesia", Flags42), ("mnesia.old", Flags313)], Folders());
    }

    [Fact]
    public async Task An_interrupted_switch_is_completed()
    {
        Create("mnesia.old", Flags313);
        Create("mnesia.new", Flags42);

        Assert.Equal(0, (await AdoptAsync("4.4.1")).ExitCode);

        Assert.Equal([("mnesia", Flags42), ("mnesia.old", Flags313)], Folders());
    }

    [Fact]
    public async Task A_pinned_old_server_keeps_its_data_and_discards_the_copy()
    {
        Create("mnesia", Flags313);
        Create("mnesia.new", Flags42);

        Assert.Equal(0, (await AdoptAsync("3.13.7")).ExitCode);

        Assert.Equal([("mnesia", Flags313)], Folders());
    }

    [Theory]
    [InlineData("4.4.1", Flags313, 1)]
    [InlineData("4.10.0", Flags313, 1)]
    [InlineData("4.4.1", "[quorum_queue,\n 'rabbitmq_4.2.0'].", 1)]
    [InlineData("4.4.1", Flags42, 0)]
    [InlineData("4.4.1", "['rabbitmq_4.3.0'].", 0)]
    [InlineData("4.2.5", Flags313, 0)]
    [InlineData("", Flags313, 0)]
    public async Task A_server_that_cannot_read_the_data_exits_and_prints_the_command_to_run_next(
        string version,
        string flags,
        int expected
    )
    {
        Create("mnesia", flags);

        var (exitCode, output) = await AdoptAsync(version);

        Assert.Equal(expected, exitCode);
        Assert.Equal(expected == 1, output.Contains("RABBITMQ_IMAGE=rabbitmq:4.2 docker", StringComparison.Ordinal));
        Assert.Equal([("mnesia", flags)], Folders());
    }

    Task<(int ExitCode, string Output)> AdoptAsync(string version) =>
        Bash.RunAsync(
            $"RABBITMQ_VERSION={version} bash compose/rabbitmq/upgrade.sh adopt '{_volume}'",
            TimeSpan.FromMinutes(1)
        );

    void Create(string folder, string flags)
    {
        Directory.CreateDirectory(Path.Combine(_volume, folder));
        File.WriteAllText(Path.Combine(_volume, folder, "rabbit@pipeline-feature_flags"), flags);
    }

    IEnumerable<(string Name, string Flags)> Folders() =>
        Directory
            .GetDirectories(_volume)
            .Order(StringComparer.Ordinal)
            .Select(folder => (Path.GetFileName(folder), File.ReadAllText(Directory.GetFiles(folder).Single())));

    public void Dispose() => Directory.Delete(_volume, recursive: true);
}
