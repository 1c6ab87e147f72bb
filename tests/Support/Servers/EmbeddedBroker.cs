namespace Pipeline.Support;

/// <summary>The broker of machines without Kafka, as <c>./dev</c> starts it: a process of its own.</summary>
public sealed class EmbeddedBroker : IAsyncDisposable
{
    readonly HostProcess _process;
    readonly string _file;

    EmbeddedBroker(HostProcess process, string file) => (_process, _file) = (process, file);

    public string Servers { get; private set; } = "";

    /// <param name="topics">As <c>name:partitions</c>.</param>
    public static async Task<EmbeddedBroker> StartAsync(params string[] topics)
    {
        var file = Path.Combine(Path.GetTempPath(), $"embedded-{Guid.NewGuid():N}");
        var process = new HostProcess(
            "DevTool",
            [],
            "broker",
            "--topics",
            string.Join(',', topics),
            "--port-file",
            file
        );
        var broker = new EmbeddedBroker(process, file);
        await Until.DoneAsync(
            "the embedded broker says where it is",
            () => Task.FromResult(File.Exists(file) || process.HasExited),
            so => so
        );
        broker.Servers = File.Exists(file)
            ? (await File.ReadAllTextAsync(file)).Trim()
            : throw new InvalidOperationException(process.Output);
        return broker;
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        File.Delete(_file);
    }
}
