using System.Globalization;
using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Systemd;

/// <summary>
/// A Debian server with a real systemd, and PostgreSQL and Kafka in containers beside it. Commands reach it over SSH, as
/// a user with sudo.
/// </summary>
sealed class SystemdHost : IAsyncDisposable
{
    public const string Deploy = "sudo /opt/pipeline/current/systemd/deploy";

    /// <summary>Forwards to Ingest on the host's loopback address, like a proxy on that machine.</summary>
    public const int ProxyPort = 18080;

    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(15);

    readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("systemd-host");

    SystemdHost() { }

    public string Name { get; } = $"test-{Guid.NewGuid():N}"[..13];

    public string Kafka { get; private set; } = "";

    public string Postgres { get; private set; } = "";

    /// <summary>A temporary folder on the machine that runs the test.</summary>
    public string LocalFolder => _folder.FullName;

    static string Tool => Quote($"{Repository.Toolbox}/systemd/systemd-host");

    /// <param name="packages">Debian packages to install.</param>
    public static async Task<SystemdHost> StartAsync(string packages)
    {
        Assert.SkipWhen(Repository.Toolbox is null, "This test needs a systemd host. Set PIPELINE_TOOLBOX.");
        var host = new SystemdHost();
        try
        {
            await host.StartMachinesAsync();
            await host.PrepareAsync(packages);
            return host;
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    async Task StartMachinesAsync()
    {
        // The ssh in the local folder stands for a user's own SSH configuration.
        await LocalAsync(
            $$"""
            {{Tool}} up {{Name}} 8080 {{ProxyPort}} > variables
            . ./variables
            printf '#!/bin/sh\nexec %s -F %s "$@"\n' "$(command -v ssh)" "$SSH_CONFIG" > ssh
            chmod +x ssh
            eval "$({{Quote($"{Repository.Toolbox}/containers/containers")}} up)"
            declare -p CONTAINERS_CONF CONTAINERS_REGISTRIES_CONF > variables
            podman run -d --name {{Name}}-postgres -e POSTGRES_USER=pipeline -e POSTGRES_PASSWORD=s3cret postgres:17
            podman run -d --name {{Name}}-kafka -e KAFKA_NODE_ID=1 -e KAFKA_PROCESS_ROLES=broker,controller \
              -e KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9093 -e KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER \
              -e KAFKA_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093 -e KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1 \
              -e KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS=0 -e KAFKA_OPTS=-XX:TieredStopAtLevel=1 apache/kafka:4.2.0 \
              bash -c 'KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://$(hostname -i | cut -d" " -f1):9092 exec /etc/kafka/docker/run'
            """
        );
        const string Address = "podman inspect -f '{{.NetworkSettings.IPAddress}}'";
        Kafka = await LocalAsync($"{Address} {Name}-kafka") + ":9092";
        var login = "pipeline:s3cret@" + await LocalAsync($"{Address} {Name}-postgres");
        Postgres = $"postgres://{login}/pipeline";
    }

    async Task PrepareAsync(string packages)
    {
        // The host has no route to a package server, so this machine downloads what the host lacks.
        await LocalAsync(
            $"""
            mkdir -p packages/partial
            ssh {Name} cat /var/lib/dpkg/status > status
            apt-get install -qq --download-only --no-install-recommends -o Dir::State::status="$PWD/status" \
              -o Dir::Cache="$PWD" -o Dir::Cache::archives="$PWD/packages" -o Debug::NoLocking=1 {packages}
            (cd packages && tar -c ./*.deb) |
              ssh {Name} 'sudo mkdir -p /var/cache/apt/archives && sudo tar -x -C /var/cache/apt/archives'
            """
        );
        await RunAsync(
            $"""
            sudo DEBIAN_FRONTEND=noninteractive apt-get install -qq -o Dpkg::Options::=--force-unsafe-io \
              /var/cache/apt/archives/*.deb > /dev/null
            printf '%s\n' '[Socket]' 'ListenStream={ProxyPort}' '[Install]' 'WantedBy=sockets.target' |
              sudo tee /etc/systemd/system/proxy.socket
            printf '%s\n' '[Service]' 'ExecStart=/lib/systemd/systemd-socket-proxyd 127.0.0.1:8080' |
              sudo tee /etc/systemd/system/proxy.service
            sudo systemctl enable --now proxy.socket
            """
        );
        await WaitForAsync($"pg_isready -d {Postgres} && : < /dev/tcp/{Kafka.Replace(':', '/')}");
    }

    /// <summary>Runs a script on the machine that runs the test, in <see cref="LocalFolder"/>.</summary>
    public async Task<string> LocalAsync(string script) => Expect(0, script, await TryLocalAsync(script));

    /// <summary>Runs a script on the host, up to its first failing command.</summary>
    public async Task<string> RunAsync(string script, int exitCode = 0) =>
        Expect(exitCode, script, await TryAsync(script));

    public Task WaitForAsync(string condition) =>
        Until.TrueAsync(condition, TimeSpan.FromMinutes(5), () => TryAsync(condition), result => result.ExitCode == 0);

    /// <summary>Runs a section of the guide, with this host's servers in place of the examples.</summary>
    public Task<string> FollowGuideAsync(string heading, string folder = ".") =>
        RunAsync(
            $"cd {folder}\n"
                + Guide(heading)
                    .Replace("kafka.example:9092", Kafka, StringComparison.Ordinal)
                    .Replace("postgres://pipeline:PASSWORD@db.example/pipeline", Postgres, StringComparison.Ordinal)
        );

    public static string Guide(string heading) => Documentation.Commands("docs/install/systemd.md", heading);

    /// <summary>Copies a file or a folder into a folder below the user's home.</summary>
    public Task CopyAsync(string path, string folder) =>
        LocalAsync(
            $"tar -c -h -C {Quote(Path.GetDirectoryName(path)!)} {Quote(Path.GetFileName(path))} | "
                + $"ssh {Name} 'mkdir -p {folder} && tar -x -C {folder}'"
        );

    /// <summary>A port of the host's network interface, as another machine reaches it.</summary>
    public async Task<Uri> AddressAsync(int port) =>
        new($"http://{await LocalAsync($"podman port systemd-{Name} {port}")}/");

    public async Task<JsonNode> GetAsync(string url) => JsonNode.Parse(await RunAsync($"curl -sS {Quote(url)}"))!;

    public Task<string> QueryAsync(string sql) => RunAsync($"psql {Postgres} -Atc {Quote(sql)}");

    /// <summary>Changes whenever one of the hosts is restarted.</summary>
    public Task<string> InvocationsAsync() =>
        RunAsync(
            "systemctl show --value -p InvocationID pipeline.service 'pipeline-ingest@*' 'pipeline-processors@*' | sort"
        );

    public async Task<string[]> RunningUnitsAsync() =>
        (
            await RunAsync(
                "systemctl list-units --plain --no-legend --state=running 'pipeline*.service' | cut -d' ' -f1 | LC_ALL=C sort"
            )
        ).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public async Task RebootAsync()
    {
        await LocalAsync($"podman restart --time 120 systemd-{Name}");
        await WaitForAsync("curl -sf http://127.0.0.1:8080/health/ready");
    }

    /// <summary>Stops the sender, and checks that each event that Ingest accepted is stored exactly once.</summary>
    public async Task AssertAllStoredAsync(SteadySender sender)
    {
        await sender.WaitForProgressAsync();
        var accepted = await sender.StopAsync();
        const string Events = $"FROM pipeline.events WHERE project_id = '{SteadySender.Project}'";
        await Until.TrueAsync(
            $"{accepted} events are stored",
            TimeSpan.FromMinutes(5),
            () => QueryAsync($"SELECT count(*) {Events}"),
            stored => int.Parse(stored, CultureInfo.InvariantCulture) >= accepted
        );
        // Each of the sender's events has its own timestamp.
        Assert.Equal(
            $"{accepted}|{accepted}",
            await QueryAsync($"SELECT count(*), count(DISTINCT occurred_at) {Events}")
        );
        Assert.Equal("0", await QueryAsync("SELECT sum(abs(difference)) FROM pipeline.conservation"));
    }

    public static string Quote(string text) => $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    Task<(int ExitCode, string Output)> TryAsync(string script) =>
        TryLocalAsync($"ssh {Name} {Quote($"bash -e -o pipefail -c {Quote(script)}")}");

    Task<(int ExitCode, string Output)> TryLocalAsync(string script) =>
        Bash.RunAsync(
            $"cd {Quote(LocalFolder)} && PATH=$PWD:$PATH && touch variables && . ./variables && bash -e -o pipefail -c {Quote(script)}",
            Timeout
        );

    static string Expect(int exitCode, string script, (int ExitCode, string Output) result)
    {
        CurrentTest.Log(
            $"{TimeProvider.System.GetUtcNow():HH:mm:ss} $ {script}\n{result.Output[..Math.Min(result.Output.Length, 4000)]}"
        );
        Assert.True(result.ExitCode == exitCode, $"{script}\nexited with {result.ExitCode}:\n{result.Output}");
        return result.Output.Trim();
    }

    public async ValueTask DisposeAsync()
    {
        await TryLocalAsync($"{Tool} down {Name} || true; podman rm -f -v -t 0 {Name}-postgres {Name}-kafka");
        _folder.Delete(recursive: true);
    }
}
