using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Kubernetes;

/// <summary>The toolbox's Kubernetes with the builds' images. It is deleted afterwards only if the tests started it.</summary>
public sealed class Cluster : IAsyncDisposable
{
    /// <summary>The current slim image, in which the host that the variable <c>BROKEN_HOST</c> names exits at startup.</summary>
    internal const string BrokenTag = "kubernetes-broken";

    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(30);

    string? _variables;
    bool _isOwn;

    static string Script => $"'{Repository.Toolbox}/kubernetes/kubernetes'";

    /// <returns>Shell commands that export the variables for kubectl and Helm.</returns>
    internal async Task<string> StartAsync()
    {
        Assert.SkipUnless(
            File.Exists($"{Repository.Toolbox}/kubernetes/kubernetes"),
            "This test needs the toolbox's Kubernetes. Set PIPELINE_TOOLBOX."
        );
        if (_variables is not null)
            return _variables;
        var (image, version) = (Builds.Image, Builds.CurrentVersion);
        _isOwn |= (await RunAsync($"{Script} status")).Contains("does not run", StringComparison.Ordinal);
        var output = await RunAsync($"{Script} up");
        if (_isOwn)
            await PinBridgeAddressAsync();
        await RunAsync(
            $$"""
            eval "$('{{Repository.Toolbox}}/containers/containers' up)"
            folder=$(mktemp -d) && trap 'rm -r "$folder"' EXIT
            printf '%s\n' 'FROM {{image}}:{{version}}-slim' \
              'ENTRYPOINT ["sh", "-c", "[ $0 != $BROKEN_HOST ] && exec pipeline $0"]' > "$folder/Dockerfile"
            podman build -q --layers=false -t {{image}}:{{BrokenTag}} "$folder"
            for tag in {{Builds.PreviousVersion}} {{version}} {{Builds.NextVersion}} {{BrokenTag}}; do
              {{Script}} load {{image}}:$tag
            done
            podman rmi {{image}}:{{BrokenTag}}
            {{Script}} load postgres:17 apache/kafka:4.2.0 rabbitmq:4 influxdb:2.7
            """
        );
        return _variables = string.Join(
            '\n',
            output.Split('\n').Where(line => line.StartsWith("export ", StringComparison.Ordinal))
        );
    }

    /// <summary>
    /// A Linux bridge without its own MAC address takes the lowest one of its ports, so it changes as pods come and go.
    /// Running pods then send DNS queries to the old address, and their new connections time out.
    /// </summary>
    static Task<string> PinBridgeAddressAsync() =>
        RunAsync(
            $$"""
            eval "$('{{Repository.Toolbox}}/containers/containers' up)"
            podman exec "kubernetes-${KUBERNETES_API_PORT:-16443}" ip link set cni0 address 02:00:00:00:00:01
            """
        );

    static async Task<string> RunAsync(string script)
    {
        var (exitCode, output) = await Bash.RunAsync($"(set -e\n{script}\n)", Deadline);
        Assert.True(exitCode == 0, output);
        return output;
    }

    public async ValueTask DisposeAsync()
    {
        if (_isOwn)
            await RunAsync($"{Script} down");
    }
}
