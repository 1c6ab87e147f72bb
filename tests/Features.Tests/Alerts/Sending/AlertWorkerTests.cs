using Pipeline.Features.Alerts.Sending;
using Pipeline.Operations.Advisor;
using Pipeline.Operations.Health;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;

namespace Pipeline.Features.Tests.Alerts.Sending;

public sealed class AlertWorkerTests
{
    const string Text = "a \"b\" \\ {{ .c }}\n<d> ü";

    static readonly TimeSpan Within = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Findings_fire_once_with_their_text_and_resolve_when_the_cause_is_gone()
    {
        await using var store = await Store.MigratedAsync();
        await using var alertmanager = await OwnAlertmanager.StartAsync();
        await store.Database.AddTroubleAsync(process: Text);
        await store.Database.AddFiringAsync(Text);
        await using var one = await Sender.StartAsync(store, alertmanager.Url);
        await using var other = await Sender.StartAsync(store, alertmanager.Url);

        var alerts = (await alertmanager.UntilAsync("three alerts fire", a => a.Count == 3)).ToDictionary(a => a.Name);
        Assert.Equal("kind=influxdb", OwnLabels(alerts["Bottleneck"]));
        Assert.Equal("address=b1 /data,kind=disk_bytes,server=kafka", OwnLabels(alerts["SpaceRunsOut"]));
        Assert.Equal($"project_id={Text},schedule=unusual,tenant=default", OwnLabels(alerts["AnalysisAnomaly"]));
        Assert.Contains(Text, alerts["Bottleneck"].Annotations["description"], StringComparison.Ordinal);
        Assert.Contains("pipeline doctor", alerts["Bottleneck"].Annotations["description"], StringComparison.Ordinal);
        Assert.Contains(Text, alerts["AnalysisAnomaly"].Annotations["description"], StringComparison.Ordinal);
        var runbook = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs/alerts.md"));
        foreach (var (name, alert) in alerts)
        {
            Assert.Equal(("advisor", "ticket"), (alert.Labels["job"], alert.Labels["severity"]));
            Assert.EndsWith($"#{name.ToLowerInvariant()}", alert.Annotations["runbook_url"], StringComparison.Ordinal);
            Assert.Contains($"\n## {name}\n", runbook, StringComparison.Ordinal);
        }
        var anomalies = Assert.Single(await alertmanager.GroupsAsync(2), g => g.Labels.ContainsKey("schedule"));
        Assert.Equal("AnalysisAnomaly", Assert.Single(anomalies.Alerts).Name);

        // Other evidence for the same cause updates the alert instead of adding one.
        await store.ExecuteAsync("""UPDATE control.snapshots SET snapshot = snapshot::jsonb || '{"name": "b:2"}'""");
        var updated = await alertmanager.UntilAsync("the evidence is updated", all =>
            all.Exists(a => a.Annotations["description"].Contains("b:2", StringComparison.Ordinal))
        );
        Assert.Equal(3, updated.Count);

        await store.ExecuteAsync("DELETE FROM control.snapshots");
        await alertmanager.UntilAsync("only the anomaly is left", a => a is [{ Name: "AnalysisAnomaly" }]);
    }

    [Fact]
    public async Task The_alert_of_a_schedule_starts_and_ends_long_before_the_next_interval()
    {
        await using var store = await Store.MigratedAsync();
        await using var alertmanager = await OwnAlertmanager.StartAsync();
        await store.Database.AddFiringAsync("streets");
        await using var sender = await Sender.StartAsync(store, alertmanager.Url, intervalS: 900);
        await alertmanager.UntilAsync("the alert fires", all => all.Count == 1);

        await store.ExecuteAsync("UPDATE control.schedule_groups SET project_id = 'fields'");

        await alertmanager.UntilAsync("only the other alert fires", all =>
            all is [var one] && one.Labels["project_id"] == "fields"
        );
    }

    [Fact]
    public async Task An_id_cannot_put_a_link_or_a_control_character_into_an_alerts_text()
    {
        await using var store = await Store.MigratedAsync();
        await using var alertmanager = await OwnAlertmanager.StartAsync();
        await store.Database.AddFiringAsync("[pay](x)\u202e\u009b");
        await using var sender = await Sender.StartAsync(store, alertmanager.Url);

        var alerts = await alertmanager.UntilAsync("the alert is sent", all =>
            all.Exists(a => a.Name == "AnalysisAnomaly")
        );

        var texts = alerts.Single(a => a.Name == "AnalysisAnomaly").Annotations;
        Assert.All([texts["summary"], texts["description"]], text => Assert.Contains(@"[pay] (x)\u202e\u009b", text));
    }

    [Fact]
    public async Task A_bottleneck_that_has_just_appeared_does_not_fire()
    {
        await using var store = await Store.MigratedAsync();
        await using var alertmanager = await OwnAlertmanager.StartAsync();
        await store.Database.AddTroubleAsync();
        await store.Database.AddFiringAsync("streets");
        await using var sender = await Sender.StartAsync(store, alertmanager.Url, intervalS: 900);

        // The anomaly is the last alert of the request.
        var alerts = await alertmanager.UntilAsync("the anomaly alert is sent", all =>
            all.Exists(a => a.Name == "AnalysisAnomaly")
        );
        Assert.DoesNotContain(alerts, a => a.Name == "Bottleneck");
        Assert.All(alerts, a => Assert.Equal(TimeSpan.FromMinutes(75), a.EndsAt - a.StartsAt));
    }

    [Fact]
    public async Task An_unavailable_Alertmanager_is_logged_blocks_no_other_and_gets_the_alerts_after_it_recovers()
    {
        await using var store = await Store.MigratedAsync();
        await using var alertmanager = await OwnAlertmanager.StartAsync();
        await store.Database.AddFiringAsync("streets");
        await using var other = await OwnAlertmanager.StartAsync();
        await alertmanager.StopAsync();
        await using var sender = await Sender.StartAsync(store, $"{alertmanager.Url}, {other.Url}");

        await other.UntilAsync("the alert fires", a => a.Count == 1);
        await sender.LoggedAsync($"127.0.0.1:{alertmanager.Port}");
        await alertmanager.ResumeAsync();
        await alertmanager.UntilAsync("the alert fires", a => a.Count == 1);
    }

    [Fact]
    public async Task An_Alertmanager_that_hangs_is_logged_and_gets_the_alerts_when_it_responds()
    {
        await using var store = await Store.MigratedAsync();
        await using var alertmanager = await OwnAlertmanager.StartAsync();
        await using var relay = new TcpProxy("127.0.0.1", alertmanager.Port);
        relay.Pause();
        await using var sender = await Sender.StartAsync(store, OwnAlertmanager.UrlAt(relay.Port));

        await sender.LoggedAsync("Timeout");
        await store.Database.AddFiringAsync("streets");
        relay.Resume();
        await alertmanager.UntilAsync("the alert fires", a => a.Count == 1);
    }

    [Fact]
    public async Task A_wrong_password_is_logged_before_there_is_an_alert()
    {
        await using var store = await Store.MigratedAsync();
        await using var alertmanager = await OwnAlertmanager.StartAsync();
        await using var sender = await Sender.StartAsync(store, OwnAlertmanager.UrlAt(alertmanager.Port, "p-wrong"));
        await sender.LoggedAsync("401");
        Assert.Contains("401", sender.Delivery.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_password_may_contain_a_comma() =>
        Assert.Equal(
            ["ada:a,b", ""],
            AdvisorOptions.ParseUrls("http://ada:a,b@127.0.0.1:1/,http://127.0.0.1:2")!.Select(url => url.UserInfo)
        );

    [Theory]
    [InlineData("http://127.0.0.1:1" + ",127.0.0.1:2")]
    [InlineData("http://127.0.0.1:1/,ftp://127.0.0.1")]
    [InlineData("127.0.0.1:9093")]
    [InlineData("/alertmanager")]
    [InlineData(" ")]
    [InlineData("ftp://127.0.0.1")]
    [InlineData("http://127.0.0.1:99999")]
    [InlineData("http://127.0.0.1/?token=1")]
    [InlineData("http://127.0.0.1/#/alerts")]
    [InlineData("http://localhost:12/34@127.0.0.1")]
    public void An_invalid_URL_is_rejected(string url)
    {
        var options = new AdvisorOptions { AlertmanagerUrl = url };
        Assert.Equal(["AlertmanagerUrl"], Assert.Single(options.Validate(new(options))).MemberNames);
    }

    [Fact]
    [Slow]
    public async Task A_processor_validates_the_URL_at_startup_and_sends_alerts()
    {
        const string setting = "Pipeline__Advisor__AlertmanagerUrl";
        await using var alertmanager = await OwnAlertmanager.StartAsync();
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.Database.AddFiringAsync("streets");

        // HostProcess fails the test if a host prints the password.
        var (exitCode, output) = await pipeline.CommandAsync("Processors", [], (setting, alertmanager.Url + "?a"));
        Assert.Equal(1, exitCode);
        Assert.Contains("Pipeline:Advisor:AlertmanagerUrl: Expected", output, StringComparison.Ordinal);

        await pipeline.StartProcessorsAsync((setting, alertmanager.Url), ("Pipeline__Advisor__SnapshotInterval", "1s"));
        await alertmanager.UntilAsync("the alert fires", all => all.Exists(a => a.Name == "AnalysisAnomaly"));
    }

    [Fact]
    public async Task A_tenant_or_project_id_cannot_mention_a_Slack_channel()
    {
        var (exitCode, output) = await Bash.RunAsync(
            """
            amtool template render --template.glob=ops/alertmanager/messages.tmpl \
              --template.text='{{ template "pipeline.title" . }} {{ template "pipeline.text" . }}' \
              --template.data=<(echo '{"alerts": [{"annotations": {"summary": "<!here>", "description": "<!channel>", "runbook_url": ""}}]}')
            """,
            Within
        );
        Assert.SkipWhen(exitCode == 127, "amtool is not installed: apt-get install prometheus-alertmanager");
        Assert.Contains("‹!here>", output, StringComparison.Ordinal);
        Assert.Contains("‹!channel>", output, StringComparison.Ordinal);
    }

    static string OwnLabels(ReceivedAlert alert) =>
        string.Join(
            ',',
            alert
                .Labels.ExceptBy(["alertname", "job", "severity"], l => l.Key)
                .Select(l => $"{l.Key}={l.Value}")
                .Order()
        );

    sealed class Sender(AlertWorker worker, CollectingLogger<AlertWorker> log) : IAsyncDisposable
    {
        public static async Task<Sender> StartAsync(Store store, string url, int intervalS = 1)
        {
            var options = new AdvisorOptions
            {
                AlertmanagerUrl = url,
                SnapshotInterval = TimeSpan.FromSeconds(intervalS),
            };
            var log = new CollectingLogger<AlertWorker>();
            var worker = new AlertWorker(store.Pool, options, SchemaReady.Completed, TimeProvider.System, log);
            await worker.StartAsync(default);
            return new Sender(worker, log);
        }

        public AlertDelivery Delivery => worker.Delivery;

        public async Task LoggedAsync(string text)
        {
            await Until.TrueAsync(text, Within, () => log.Lines.Any(l => l.Contains(text, StringComparison.Ordinal)));
            Assert.All(log.Lines, line => Assert.DoesNotMatch("ada:|p@ss|p%40ss|p-wrong", line));
        }

        public async ValueTask DisposeAsync()
        {
            await worker.StopAsync(default);
            worker.Dispose();
        }
    }
}
