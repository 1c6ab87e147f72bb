using Pipeline.Support;
using RabbitMQ.Client;

namespace Pipeline.Pipeline.Tests.Compose;

/// <summary>
/// Runs the whole product in Docker Compose with the manual's own commands. This takes half an hour and needs a
/// container engine that can pull images, so only <c>./dev test --compose</c> runs it.
/// </summary>
[Slow]
public sealed class ComposeRunTests
{
    const string Guide = "docs/install/compose.md";

    /// <summary>What the tutorial's query returns for its first event.</summary>
    const string OneEvent = "\"count\":1,";

    /// <summary>The curl option that signs in to Prometheus and Alertmanager.</summary>
    const string Login = $"-u \"admin:$({ComposeCopy.Compose} exec -T prometheus cat /monitoring/password)\"";

    static readonly string[] Scripts =
    [
        "compose/manage-service",
        "\"${PIPELINE_TEST_PWSH:-pwsh}\" compose/manage-service.ps1",
    ];

    [Fact(Explicit = true)]
    public async Task No_event_is_lost_while_containers_are_killed_upgraded_and_recreated()
    {
        var previous = Environment.GetEnvironmentVariable("PIPELINE_TEST_PREVIOUS_COMMIT");
        Assert.SkipWhen(
            string.IsNullOrEmpty(previous),
            "This test needs the previous release. Run ./dev test --compose."
        );
        await using var compose = await ComposeCopy.CreateAsync(previous);
        // Fails before the long build if PowerShell is missing.
        await compose.RunAsync($"{Scripts[1]} --help");
        await compose.RunAsync(Documentation.Commands(Guide, "Docker Compose"));
        await FollowTheTutorialAsync(compose);

        await using var sender = new SteadySender(compose.Address("INGEST_PORT"));
        await sender.WaitForProgressAsync();
        await UpgradeAsync(compose);
        await AssertMonitoringNeedsItsPasswordAsync(compose);
        await sender.WaitForProgressAsync();
        foreach (var service in (string[])["processors", "ingest", "kafka", "postgres", "rabbitmq", "influx"])
        {
            await compose.ComposeAsync($"kill {service}");
            await compose.ComposeAsync("up -d --wait");
            await AssertNothingIsMissingAsync(compose);
        }
        await AssertRestartsAutomaticallyAsync(compose);
        foreach (var script in Scripts)
            await ManageAsync(compose, script);
        await compose.ComposeAsync("down");
        await compose.ComposeAsync("up -d --wait");

        var accepted = $"{await sender.StopAsync()}";
        await Until.DoneAsync(
            $"PostgreSQL has the {accepted} events that were accepted",
            () =>
                compose.QueryAsync($"SELECT count(*) FROM pipeline.events WHERE project_id = '{SteadySender.Project}'"),
            stored => stored == accepted
        );
        await AssertNothingIsMissingAsync(compose);
        await CleanAsync(compose, Scripts[0]);

        // A fresh installation, whose image the upgrade has already built.
        await compose.RunAsync($"{Scripts[1]} start postgres");
        await compose.RunAsync(Documentation.Commands(Guide, "Docker Compose"));
        await compose.RunAsync(Documentation.Commands(Guide, "Use Xtreme1's ports"));
        await FollowTheTutorialAsync(compose);
        await AssertFilesAreReadableWithoutRootAsync(compose);
        await AssertHostsAreConfinedAsync(compose);
        await AssertMonitoringNeedsItsPasswordAsync(compose);
        await AssertProcessorsReachAlertmanagerAsync(compose);
        await AssertKeysAreRequiredAsync(compose);
        await CleanAsync(compose, Scripts[1]);
    }

    [Fact(Explicit = true)]
    public async Task Messages_and_points_of_the_previous_images_survive_the_upgrade()
    {
        const string Queue = "waiting",
            Password = "secret",
            Start = $"{ComposeCopy.Compose} up -d --wait rabbitmq influx",
            Influx = $"curl -fsS -H 'Authorization: Token {Password}' \"http://127.0.0.1:$INFLUX_PORT\"";
        await using var compose = await ComposeCopy.CreateAsync();
        var rabbit = new ConnectionFactory
        {
            HostName = "127.0.0.1",
            Port = compose.Address("RABBITMQ_PORT").Port,
            UserName = "pipeline",
            Password = Password,
            AutomaticRecoveryEnabled = false,
        };
        await compose.RunAsync(
            $"RABBITMQ_IMAGE=rabbitmq:3.13 INFLUX_IMAGE=influxdb:2.7 RABBITMQ_PASSWORD={Password} INFLUX_TOKEN={Password} {Start}"
        );
        await compose.RunAsync($"{Influx}'/api/v2/write?org=pipeline&bucket=efficiency_events' -d 'kept value=42'");
        await using (var connection = await rabbit.CreateConnectionAsync())
        {
            await using var channel = await connection.CreateChannelAsync(new CreateChannelOptions(true, true));
            var quorum = new Dictionary<string, object?> { ["x-queue-type"] = "quorum" };
            await channel.QueueDeclareAsync(Queue, durable: true, exclusive: false, autoDelete: false, quorum);
            await channel.BasicPublishAsync("", Queue, "kept"u8.ToArray());
        }

        await compose.RunAsync(Start);

        await using var upgraded = await rabbit.CreateConnectionAsync();
        await using var reader = await upgraded.CreateChannelAsync();
        var message = await reader.BasicGetAsync(Queue, autoAck: true);
        Assert.Equal("kept"u8.ToArray(), message?.Body.ToArray());
        Assert.Contains(
            ",42]",
            await compose.RunAsync($"{Influx}'/query?db=efficiency_events' -d 'q=SELECT value FROM kept'"),
            StringComparison.Ordinal
        );
    }

    static async Task ManageAsync(ComposeCopy compose, string script)
    {
        await compose.RunAsync($"{script} stop ingest");
        var (exitCode, output) = await compose.TryAsync($"{script} health");
        Assert.True(exitCode == 1 && output.Contains("ingest: 0 of 1 healthy", StringComparison.Ordinal), output);
        await compose.RunAsync($"{script} restart && {script} rebuild && {script} health");
        Assert.Contains("-ingest-1", await compose.RunAsync($"echo 4 | {script}"), StringComparison.Ordinal);
        Assert.Contains("postgres-1", await compose.RunAsync($"{script} logs postgres"), StringComparison.Ordinal);
    }

    static async Task CleanAsync(ComposeCopy compose, string script)
    {
        const string Volumes = "docker volume ls -q --filter label=com.docker.compose.project=$COMPOSE_PROJECT_NAME";
        Assert.Equal(2, (await compose.TryAsync($"{script} clean")).ExitCode);
        Assert.Contains("_postgres", await compose.RunAsync(Volumes), StringComparison.Ordinal);
        await compose.RunAsync($"{script} clean --yes");
        Assert.Equal("", await compose.RunAsync($"{Volumes}; {ComposeCopy.Compose} ps --all -q"));
    }

    static async Task AssertHostsAreConfinedAsync(ComposeCopy compose)
    {
        foreach (var host in (string[])["ingest", "processors"])
        {
            var status = await compose.ComposeAsync($"exec -T {host} cat /proc/1/status /proc/1/mounts");
            Assert.Matches(@"(?s)CapBnd:\s+0+\n.*NoNewPrivs:\s+1\n.* / \w+ ro,", status);
            Assert.DoesNotContain(" /tmp tmpfs", status, StringComparison.Ordinal);
        }
        await compose.RunAsync(
            $"""
            echo copied >file && chmod a+r file && {ComposeCopy.Compose} cp file ingest:/tmp/
            {ComposeCopy.Compose} exec -T ingest sh -c 'cp /tmp/file /tmp/written && pipeline --version'
            mkdir -m 777 backups
            {ComposeCopy.Compose} run --rm --no-deps --user 1234 --volume "$PWD/backups:/backups:z" ingest backup /backups
            ls backups/*.dump
            """
        );
    }

    /// <summary>Both servers allow every origin, so only the password keeps web pages out.</summary>
    static async Task AssertMonitoringNeedsItsPasswordAsync(ComposeCopy compose)
    {
        const string Alertmanager = "http://127.0.0.1:$ALERTMANAGER_PORT/api/v2",
            Up = "http://127.0.0.1:$PROMETHEUS_PORT/api/v1/query?query=up%7Bjob=%22alertmanager%22%7D";
        foreach (var request in (string[])[Up, $"{Alertmanager}/alerts", $"{Alertmanager}/silences --json '{{}}'"])
            Assert.StartsWith(
                "HTTP/1.1 401",
                await compose.RunAsync($"curl -si --retry 8 --retry-all-errors {request}"),
                StringComparison.Ordinal
            );

        foreach (var (url, text) in ((string, string)[])[(Up, ",\"1\"]"), ($"{Alertmanager}/alerts", "Heartbeat")])
            await Until.DoneAsync(
                $"{url} returns {text}",
                () => compose.RunAsync($"curl -s {Login} {url}"),
                response => response.Contains(text, StringComparison.Ordinal)
            );
        var steps = Documentation.Commands("docs/alerts.md", "First steps");
        var acknowledge = steps[steps.LastIndexOf(ComposeCopy.Compose, StringComparison.Ordinal)..];
        await compose.RunAsync($"USER=ada\n{acknowledge}");
        Assert.Contains(
            "Unanswered",
            await compose.RunAsync($"curl -s {Login} {Alertmanager}/silences"),
            StringComparison.Ordinal
        );
    }

    /// <summary>A new installation has no findings, so this posts one from the container to the configured URL.</summary>
    static async Task AssertProcessorsReachAlertmanagerAsync(ComposeCopy compose)
    {
        const string Alerts = """[{"labels":{"alertname":"FromProcessors"}}]""";
        var received = await compose.RunAsync(
            $"""
            url=$({ComposeCopy.Compose} exec -T processors sed -nz 's/^.*__AlertmanagerUrl=//p' /proc/1/environ | tr -d '\0')
            {ComposeCopy.Compose} exec -T processors curl -fsS --noproxy alertmanager --json '{Alerts}' "$url/api/v2/alerts"
            curl -fsS {Login} "http://127.0.0.1:$ALERTMANAGER_PORT/api/v2/alerts"
            """
        );
        Assert.Contains("FromProcessors", received, StringComparison.Ordinal);
    }

    static async Task FollowTheTutorialAsync(ComposeCopy compose)
    {
        Task<string> RunAsync(string heading) =>
            compose.RunAsync(Documentation.Commands("docs/start/tutorial.md", heading));

        Assert.Contains("\"status\":\"success\"", await RunAsync("Send an event"), StringComparison.Ordinal);
        await Until.DoneAsync(
            "the statistics count the tutorial's event",
            () => RunAsync("Read the statistics"),
            statistics => statistics.Contains(OneEvent, StringComparison.Ordinal)
        );
        Assert.Contains("\"count\":8", await RunAsync("Run an analysis"), StringComparison.Ordinal);
    }

    static async Task AssertFilesAreReadableWithoutRootAsync(ComposeCopy compose)
    {
        await compose.ComposeAsync("exec -T processors sh -c 'find /app -type f -exec cat {} + >/dev/null'");
        await compose.ComposeAsync(
            "exec -T grafana sh -c 'cat /etc/grafana/provisioning/*/*.yaml /etc/grafana/dashboards/*/*.json >/dev/null'"
        );
        foreach (var server in (string[])["prometheus", "alertmanager"])
            Assert.Matches(@"Uid:\s+65534\s", await compose.ComposeAsync($"exec -T {server} cat /proc/1/status"));
    }

    static async Task AssertNothingIsMissingAsync(ComposeCopy compose) =>
        Assert.Equal("t", await compose.QueryAsync("SELECT bool_and(difference = 0) FROM pipeline.conservation"));

    /// <summary>
    /// The engine restarts a container whose process exits, unlike one that was stopped with <c>docker compose
    /// kill</c>.
    /// </summary>
    static async Task AssertRestartsAutomaticallyAsync(ComposeCopy compose)
    {
        const string Started = "exec -T processors stat -c %Z /proc/1";
        var before = await compose.ComposeAsync(Started);
        await compose.ComposeAsync("exec -T processors sh -c 'kill 1'");
        await Until.DoneAsync(
            "the engine has started the processors again",
            () => compose.TryAsync($"{ComposeCopy.Compose} {Started}"),
            now => now.ExitCode == 0 && now.Output != before
        );
    }

    static async Task UpgradeAsync(ComposeCopy compose)
    {
        await compose.PullAsync();
        var version = (await compose.RunAsync("grep -oP '(?<=<VersionPrefix>)[^<]+' Directory.Build.props")).Trim();
        Assert.DoesNotContain(
            version,
            await compose.ComposeAsync("exec -T ingest pipeline ingest --version"),
            StringComparison.Ordinal
        );
        await compose.RunAsync(
            Documentation.Commands(Guide, "Upgrade").Replace("git pull &&", "", StringComparison.Ordinal)
        );
        foreach (var host in (string[])["ingest", "processors"])
            Assert.Contains(
                version,
                await compose.ComposeAsync($"exec -T {host} pipeline {host} --version"),
                StringComparison.Ordinal
            );
        Assert.Contains(
            OneEvent,
            await compose.RunAsync(Documentation.Commands("docs/start/tutorial.md", "Read the statistics")),
            StringComparison.Ordinal
        );
    }

    /// <summary>The manual's commands, run verbatim, give Prometheus and an operator the keys that they need.</summary>
    static async Task AssertKeysAreRequiredAsync(ComposeCopy compose)
    {
        await compose.RunAsync(Documentation.Commands("docs/secure/api-keys.md", "With Docker Compose"));
        var query = Documentation.Commands("docs/start/tutorial.md", "Read the statistics").TrimEnd();
        Assert.Contains("no_key", await compose.RunAsync(query), StringComparison.Ordinal);
        Assert.Contains(
            OneEvent,
            await compose.RunAsync($"{query} -H \"X-API-Key: $(cat admin.key)\""),
            StringComparison.Ordinal
        );
        await Until.DoneAsync(
            "Prometheus reads the metrics of both hosts",
            () =>
                compose.RunAsync(
                    $$"""
                    curl -sG {{Login}} "http://127.0.0.1:$PROMETHEUS_PORT/api/v1/query" --data-urlencode 'query=sum(up{job=~"ingest|processors"})' || true
                    """
                ),
            response => response.Contains("\"2\"", StringComparison.Ordinal)
        );
    }
}
