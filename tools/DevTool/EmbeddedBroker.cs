using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Pipeline.DevTool;

/// <summary>
/// librdkafka's own mock cluster as a process: a broker for machines without Java. It speaks enough of the protocol for
/// producers and consumer groups, holds everything in memory and at most 5 MB per partition, and is empty after a
/// restart. Ingest and our own producers send no more than is read in time.
/// </summary>
static class EmbeddedBroker
{
    const int PartitionsMax = 1000;

    public static async Task<int> Run(Arguments arguments)
    {
        var topics = arguments.Text("topics").Split(',').Select(ParseTopic).ToList();
        using var cluster = new InProcessBroker(topics);
        var bootstrap = cluster.Address;
        using var control = ListenForTopics(bootstrap);
        using var stopping = new CancellationTokenSource();
        var creating = control is null ? Task.CompletedTask : CreateTopicsAsync(cluster, control, stopping.Token);
        if (arguments.Find("port-file") is { } file)
        {
            // Readers wait for the file, so it must appear whole.
            await File.WriteAllTextAsync(file + ".new", bootstrap + "\n");
            File.Move(file + ".new", file, overwrite: true);
        }
        Console.WriteLine(
            $"embedded broker at {bootstrap}: in memory, 5 MB per partition; events that are not stored when this process exits are lost"
        );
        await UntilTerminated();
        await stopping.CancelAsync();
        await creating.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return 0;
    }

    /// <summary>
    /// The mock cluster has no CreateTopics API and gives every auto-created topic four partitions. Tests that need
    /// another count send <c>name:partitions</c> to this socket. Its name is abstract, so there is no file to clean up
    /// and a test can derive it from the broker's address. Only Linux has such names.
    /// </summary>
    static Socket? ListenForTopics(string bootstrap)
    {
        if (!OperatingSystem.IsLinux())
            return null;
        var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint($"\0pipeline-embedded-broker-{bootstrap}"));
        return socket;
    }

    static async Task CreateTopicsAsync(InProcessBroker cluster, Socket control, CancellationToken cancellationToken)
    {
        var buffer = new byte[512];
        while (true)
        {
            var length = await control.ReceiveAsync(buffer, cancellationToken);
            var request = System.Text.Encoding.UTF8.GetString(buffer, 0, length);
            if (
                request.Split(':') is not [var name, var count]
                || !int.TryParse(count, out var partitions)
                || partitions is < 1 or > PartitionsMax
            )
                await Console.Error.WriteLineAsync(
                    $"Expected a topic as name:partitions (1 to {PartitionsMax}).",
                    cancellationToken
                );
            else if (cluster.CreateTopic(name, partitions) is not 0 and var code)
                await Console.Error.WriteLineAsync($"Could not create topic {name} (code {code}).", cancellationToken);
        }
    }

    static async Task UntilTerminated()
    {
        var terminated = new TaskCompletionSource();
        void Handle(PosixSignalContext context)
        {
            context.Cancel = true;
            terminated.TrySetResult();
        }
        using var term = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Handle);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Handle);
        await terminated.Task;
    }

    static (string, int) ParseTopic(string text) =>
        text.Split(':') is [var name, var count] && int.TryParse(count, out var partitions)
            ? (name, partitions)
            : throw new UsageException($"--topics: '{text}' is not name:partitions");
}
