using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Compose;

/// <summary>
/// Checks the parts of compose/ that need no Docker engine. The scripts run against the test's temporary folders.
/// </summary>
public sealed partial class ComposeFileTests : IDisposable
{
    static readonly string Sources = Path.Combine(Repository.Root, "compose");

    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-compose-").FullName;

    [Fact]
    public async Task Every_port_is_bound_to_loopback_and_has_a_variable()
    {
        var text = await File.ReadAllTextAsync(Path.Combine(Sources, "compose.yaml"));
        var ports = Port().Matches(text).ToDictionary(p => p.Groups[1].Value, p => p.Groups[2].Value);
        // Every published port must match the loopback pattern.
        Assert.Equal(ports.Count, PublishedPort().Count(text));
        Assert.Equal(
            ("5432", "5672", "9092", "8086", "8080", "50051"),
            (
                ports["POSTGRES_PORT"],
                ports["RABBITMQ_PORT"],
                ports["KAFKA_PORT"],
                ports["INFLUX_PORT"],
                ports["INGEST_PORT"],
                ports["GRPC_PORT"]
            )
        );
        var older = await File.ReadAllLinesAsync(Path.Combine(Sources, "older-ports.env"));
        Assert.Equal(4, older.Count(l => ports.ContainsKey(l.Split('=')[0])));
    }

    [Fact]
    public async Task The_first_start_generates_passwords_and_later_starts_keep_them()
    {
        await RunSecretsScriptAsync();
        var first = Secrets();
        Assert.Equal(14, first.Count);
        Assert.All(first.Values, s => Assert.True(s.Length >= 30, s));
        Assert.Equal(first.Count, first.Values.Distinct().Count());
        await RunSecretsScriptAsync();
        Assert.Equal(first, Secrets());
    }

    [Fact]
    public async Task A_supplied_password_with_special_characters_is_used_and_kept()
    {
        const string Password = "a b@/é%";
        await RunSecretsScriptAsync();
        await RunSecretsScriptAsync($"POSTGRES_PASSWORD='{Password}' ");
        await RunSecretsScriptAsync();
        var secrets = Secrets();
        Assert.Equal(Password, secrets["secrets/postgres"]);
        var user = new Uri(secrets["secrets/postgres-uri"]).UserInfo;
        Assert.Equal($"pipeline:{Password}", Uri.UnescapeDataString(user));
    }

    [Fact]
    public async Task The_entrypoint_starts_the_named_host_or_else_the_CLI()
    {
        Directory.CreateDirectory(Path.Combine(_folder, "app", "Ingest"));
        var dotnet = Path.Combine(_folder, "dotnet");
        await File.WriteAllTextAsync(dotnet, "#!/bin/sh\necho \"$*\"\n");
        var script = await CopyAsync("pipeline.sh", "/app/", $"{_folder}/app/");
        var (_, output) = await Bash.RunAsync(
            $"chmod +x {dotnet}; PATH={_folder}:$PATH sh {script} ingest --validate",
            TimeSpan.FromSeconds(10)
        );
        Assert.Equal($"{_folder}/app/Ingest/Pipeline.Ingest.dll --validate", output.TrimEnd());
        (_, output) = await Bash.RunAsync($"PATH={_folder}:$PATH sh {script} keys init", TimeSpan.FromSeconds(10));
        Assert.Equal($"{_folder}/app/Cli/pipeline.dll keys init", output.TrimEnd());
    }

    [Theory]
    [InlineData("http://127.0.0.1:2", "http://LOGIN@127.0.0.1:2")]
    [InlineData("http://127.0.0.1:1/,http://127.0.0.1:2/", "http://127.0.0.1:1/,http://LOGIN@127.0.0.1:2/")]
    [InlineData("http://127.0.0.1:1", "http://127.0.0.1:1")]
    [InlineData("", "")]
    public async Task The_hosts_get_the_password_only_for_the_Alertmanager_of_Compose(string url, string expected)
    {
        const string Setting = "Pipeline__Advisor__AlertmanagerUrl";
        await RunSecretsScriptAsync();
        await File.WriteAllTextAsync(Path.Combine(_folder, "dotnet"), $"#!/bin/sh\nprintenv {Setting}\n");
        var script = await CopyAsync("pipeline.sh", "/secrets/", $"{_folder}/secrets/");
        foreach (var file in (string[])[script, $"{_folder}/secrets/alertmanager-uri"])
            File.WriteAllText(file, File.ReadAllText(file).Replace("alertmanager:9093", "127.0.0.1:2"));

        var (_, output) = await Bash.RunAsync(
            $"chmod +x {_folder}/dotnet; PATH={_folder}:$PATH {Setting}={url} sh {script} doctor",
            TimeSpan.FromSeconds(10)
        );

        Assert.Equal(expected.Replace("LOGIN", $"admin:{Secrets()["monitoring/password"]}"), output.TrimEnd());
    }

    [Fact]
    public void Health_checks_bypass_a_proxy_and_the_setup_server_of_InfluxDB()
    {
        var lines = ((string[])["compose.yaml", "Dockerfile", "manage-service", "manage-service.ps1"])
            .SelectMany(name => File.ReadLines(Path.Combine(Sources, name)))
            .ToList();
        (string Check, string Option)[] rules =
        [
            ("CMD, wget,", "-Y, \"off\""),
            ("test: wget", "-Y off"),
            ("curl -", "--noproxy 127.0.0.1"),
            ("CMD, influx,", "--host, \"http://127.0.0.1:8086\""),
        ];
        foreach (var (check, option) in rules)
        {
            var checks = lines.FindAll(line => line.Contains(check, StringComparison.Ordinal));
            Assert.NotEmpty(checks);
            Assert.All(checks, line => Assert.Contains(option, line, StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("no_proxy")]
    [InlineData("NO_PROXY")]
    public async Task The_hosts_and_Grafana_add_the_services_that_they_call_to_no_proxy(string variable)
    {
        var text = await File.ReadAllTextAsync(Path.Combine(Sources, "compose.yaml"));
        await File.WriteAllTextAsync(Path.Combine(_folder, "dotnet"), "#!/bin/sh\nprintenv no_proxy NO_PROXY\n");
        var grafana = Regex.Match(text, @"(?s)export PIPELINE_GRAFANA.*?exec ").Value.Replace("$$", "$");
        await File.WriteAllTextAsync(Path.Combine(_folder, "grafana.sh"), $"cat() {{ :; }}\n{grafana} dotnet");
        var direct = Regex.Match(text, @"DIRECT_HOSTS: (\S+)").Groups[1].Value;
        (string Script, string Settings)[] programs =
        [
            ($"{Sources}/pipeline.sh doctor", Regex.Match(text, "(?s)x-host-settings:.*?\n  prometheus:").Value),
            ($"{_folder}/grafana.sh", Regex.Match(text, "(?s)\n  grafana:\n.*").Value),
        ];
        foreach (var (script, settings) in programs)
        {
            var (_, output) = await Bash.RunAsync(
                $"unset no_proxy NO_PROXY; chmod +x {_folder}/dotnet;"
                    + $" PATH={_folder}:$PATH DIRECT_HOSTS={direct} {variable}=label.example sh {script}",
                TimeSpan.FromSeconds(10)
            );
            var called = Regex.Matches(settings, @": http://([a-z]+):").Select(m => m.Groups[1].Value).ToList();
            Assert.Contains("influx", called);
            var lists = output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
            Assert.Equal(2, lists.Length);
            Assert.All(lists, list => Assert.Empty(called.Append("label.example").Except(list.Split(','))));
        }
    }

    [Fact]
    public async Task The_token_for_Grafana_is_created_without_the_proxy_as_soon_as_InfluxDB_responds()
    {
        Assert.SkipWhen(TestServers.InfluxIsV1, "InfluxDB 1.x has no tokens.");
        await using var influx = await InfluxStore.CreateAsync($"t{Guid.NewGuid():N}");
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        using var starting = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        starting.Start();
        await using var relay = new TcpProxy("127.0.0.1", ((IPEndPoint)starting.LocalEndpoint).Port);
        await File.WriteAllTextAsync(Path.Combine(_folder, "admin"), influx.Token);
        var script = (await File.ReadAllTextAsync(Path.Combine(Sources, "influx-token.py")))
            .Replace("influx:8086", $"127.0.0.1:{relay.Port}")
            .Replace("efficiency_events", influx.Bucket)
            .Replace("/secrets/influx", $"{_folder}/admin")
            .Replace("/grafana/influx", $"{_folder}/token");
        await File.WriteAllTextAsync(Path.Combine(_folder, "script.py"), script);

        var run = Bash.RunAsync(
            $"no_proxy= NO_PROXY= http_proxy=http://{proxy.LocalEndpoint} python3 {_folder}/script.py",
            TimeSpan.FromMinutes(2)
        );
        await Until.TrueAsync("the script connects", TimeSpan.FromMinutes(1), () =>
            starting.Pending() || proxy.Pending() || run.IsCompleted
        );
        relay.RedirectTo(influx.Url.Port);
        starting.Stop();

        var (exitCode, output) = await run;
        Assert.False(proxy.Pending());
        Assert.True(exitCode == 0, output);
        Assert.NotEmpty(await File.ReadAllTextAsync(Path.Combine(_folder, "token")));
    }

    [Fact]
    public async Task Every_mount_of_the_checkout_is_labelled_for_SELinux()
    {
        var text = await File.ReadAllTextAsync(Path.Combine(Sources, "compose.yaml"));
        var mounts = Regex.Matches(text, @"(?<=- |"")\.\.?/[^\s""]+").Select(m => m.Value).ToList();
        Assert.NotEmpty(mounts);
        Assert.All(mounts, mount => Assert.EndsWith(":ro,z", mount, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "--storage.tsdb.retention.time=35d")]
    [InlineData("--storage.tsdb.retention.time=90d", "--storage.tsdb.retention.time=90d")]
    public async Task Prometheus_retention_exceeds_the_30_day_objective_window_unless_overridden(
        string arguments,
        string expected
    )
    {
        var flags = (await StartPrometheusAsync("", arguments)).Split();
        Assert.Equal(expected, Assert.Single(flags, flag => flag.Contains("retention", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("", "docs/alerts.md")]
    [InlineData("http://127.0.0.1/view?path=alerts.md&at=main", "http://127.0.0.1/view?path=alerts.md&at=main")]
    [InlineData("http://127.0.0.1/a b|{{", "docs/alerts.md")]
    [InlineData("wiki/alerts", "docs/alerts.md")]
    public async Task Alerts_link_to_the_configured_runbook_and_an_invalid_address_is_reported(string url, string page)
    {
        var output = await StartPrometheusAsync(url, "");

        var links = File.ReadLines(Path.Combine(_folder, "rules", "alerts.yml"))
            .Where(line => line.Contains("runbook_url:", StringComparison.Ordinal))
            .ToList();
        Assert.NotEmpty(links);
        Assert.All(links, link => Assert.Contains($"runbook_url: {page}#", link, StringComparison.Ordinal));
        Assert.Equal(url != "" && url != page, output.Contains("ALERT_RUNBOOK_URL", StringComparison.Ordinal));
    }

    /// <summary>Runs the start script with a stand-in for Prometheus that prints its arguments.</summary>
    async Task<string> StartPrometheusAsync(string runbookUrl, string arguments)
    {
        var (exitCode, output) = await Bash.RunAsync(
            $"""
            cp -r ops/prometheus {_folder}/config && cd {_folder} && ln -s /bin/echo prometheus &&
            sed -i 's|/tmp/|{_folder}/|g' config/start.sh &&
            PATH=$PWD:$PATH ALERT_RUNBOOK_URL='{runbookUrl}' sh config/start.sh {arguments} 2>&1
            """,
            TimeSpan.FromMinutes(1)
        );
        Assert.True(exitCode == 0, output);
        return output;
    }

    async Task RunSecretsScriptAsync(string given = "")
    {
        foreach (var volume in (string[])["secrets", "grafana", "monitoring"])
            Directory.CreateDirectory(Path.Combine(_folder, volume));
        var script = await CopyAsync("secrets.sh", @"/(?=(secrets|grafana|monitoring)/)", $"{_folder}/");
        var (exitCode, output) = await Bash.RunAsync(
            $"export POSTGRES_PASSWORD= RABBITMQ_PASSWORD= INFLUX_PASSWORD= INFLUX_TOKEN= GRAFANA_PASSWORD=; {given}sh {script}",
            TimeSpan.FromSeconds(10)
        );
        Assert.True(exitCode == 0, output);
    }

    /// <summary>Returns the secrets, keyed by volume and file name.</summary>
    SortedDictionary<string, string> Secrets() =>
        new(
            Directory
                .EnumerateFiles(_folder, "*", SearchOption.AllDirectories)
                .Where(f => Path.GetDirectoryName(f) != _folder)
                .ToDictionary(f => Path.GetRelativePath(_folder, f), File.ReadAllText)
        );

    async Task<string> CopyAsync(string name, string folders, string own)
    {
        var copy = Path.Combine(_folder, name);
        var text = await File.ReadAllTextAsync(Path.Combine(Sources, name));
        await File.WriteAllTextAsync(copy, Regex.Replace(text, folders, own));
        return copy;
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [GeneratedRegex(@"""127\.0\.0\.1:\$\{(\w+_PORT):-(\d+)\}:\d+""")]
    private static partial Regex Port();

    [GeneratedRegex(@"(?m)(^ +ports: \["".*""\]|^ +- ""[^""]*:\d+"")$")]
    private static partial Regex PublishedPort();
}
