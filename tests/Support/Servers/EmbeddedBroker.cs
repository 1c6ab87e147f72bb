namespace Pipeline.Support;

/// <summary>
/// The broker for machines without Kafka. It runs as a separate process, as it does under <c>./dev</c>.
/// </summary>
public sealed class EmbeddedBroker : IAsyncDisposable
{
    readonly HostProcess _process;
    readonly string _file;

    EmbeddedBroker(HostProcess process, string file) => (_process, _file) = (process, file);

    public string Servers { get; private set; } = "";

    /// <param name="topics">Each in the form <c>name:partitions</c>.</param>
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
            "the embedded broker reports its address",
            () => Task.FromResult(File.Exists(file) || process.HasExited),
            done => done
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
