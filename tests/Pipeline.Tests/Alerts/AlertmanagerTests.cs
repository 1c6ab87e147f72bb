using System.Text;
using System.Text.Json;
using Pipeline.Support;
using YamlDotNet.RepresentationModel;

namespace Pipeline.Pipeline.Tests.Alerts;

/// <summary>
/// Runs Debian's Alertmanager with our configuration. It sends its notifications to the test's web server.
/// </summary>
[Release]
public sealed class AlertmanagerTests
{
    const string Program = "prometheus-alertmanager",
        Chart = "https://example.com/d/pipeline-schedules?from=now-1d&var-project=";

    static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_paging_alert_goes_to_the_webhook_and_Slack_even_at_night()
    {
        await using var receiver = new Receiver();
        await using var alertmanager = await StartAsync(receiver, hour: 3);
        await RaiseAsync(alertmanager, "Heartbeat", "heartbeat");
        await RaiseAsync(alertmanager, "IngestDown", "page");

        await Until.TrueAsync("the webhook is notified", Within, () => receiver.Has("/webhook", "\"IngestDown\""));
        await Until.TrueAsync("Slack is notified", Within, () => receiver.Has("/slack", "IngestDown (page)"));
        await Until.TrueAsync("the heartbeat service is notified", Within, () =>
            receiver.Has("/heartbeat", "\"Heartbeat\"")
        );
        Assert.False(receiver.Has("/webhook", "\"Heartbeat\""));
        Assert.True(receiver.Has("/slack", "docs/alerts.md in the Pipeline repository"));
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(13, true)]
    public async Task A_ticket_alert_is_sent_to_chat_only_during_local_working_hours(int hour, bool isSent)
    {
        await using var receiver = new Receiver();
        await using var alertmanager = await StartAsync(receiver, hour);
        await RaiseAsync(alertmanager, "DeadLetters", "ticket");
        await RaiseAsync(alertmanager, "NoEvents", "ticket");
        await RaiseAnomaliesAsync(alertmanager, "daily", "ada", bucket: "day");
        await RaiseAnomaliesAsync(alertmanager, "hourly", "ada");
        await RaiseAnomaliesAsync(alertmanager, "urgent", "ada", bucket: "", notify: "now");
        await ReadSlackTextAsync(receiver, "urgent");
        Assert.Contains($"\nChart: {Chart}ada\n", (await ReadSlackTextAsync(receiver, "hourly")).GetString());
        string[] waiting = ["DeadLetters", "NoEvents", "daily"];
        await Until.TrueAsync("the webhook gets each alert", Within, () =>
            waiting.All(a => receiver.Has("/webhook", a))
        );
        if (isSent)
        {
            await Until.TrueAsync("Slack gets each alert", Within, () => waiting.All(a => receiver.Has("/slack", a)));
            return;
        }
        // An alert that is raised later is delivered, which shows that the earlier ones are being held back.
        await RaiseAsync(alertmanager, "IngestRefuses", "page");
        await ReadSlackTextAsync(receiver, "IngestRefuses");
        Assert.DoesNotContain(waiting, alert => receiver.Has("/slack", alert));
    }

    [Theory]
    [InlineData("AnalysisAnomaly")]
    [InlineData("NoEvents")]
    [InlineData("DeadLetters")]
    public async Task The_webhook_gets_the_end_of_an_alert_at_night(string name)
    {
        await using var receiver = new Receiver();
        await using var alertmanager = await StartAsync(receiver, hour: 3);
        await RaiseAsync(alertmanager, name, "ticket");
        await Until.TrueAsync("the alert is sent", Within, () => receiver.Has("/webhook", "\"status\":\"firing\""));
        await RaiseAsync(alertmanager, name, "ticket", endsAt: TimeProvider.System.GetUtcNow());
        await Until.TrueAsync("its end is sent", Within, () => receiver.Has("/webhook", "\"status\":\"resolved\""));
    }

    [Fact]
    public async Task An_alert_and_its_end_reach_a_mail_server()
    {
        await using var receiver = new Receiver();
        await using var mail = new MailServer();
        await using var alertmanager = await StartAsync(
            receiver,
            hour: 13,
            settings: $"ALERT_SMTP={mail.Address} ALERT_SMTP_TLS=false ALERT_EMAIL_FROM=pipeline@example.com ALERT_EMAIL_TO=ops@example.com"
        );
        await RaiseAsync(alertmanager, "DeadLetters", "ticket");
        await Until.TrueAsync("the alert is sent", Within, () => mail.Find("Subject: DeadLetters fires") is not null);
        var message = mail.Find("Subject: DeadLetters fires");
        Assert.Contains("MAIL FROM:<pipeline@example.com>", message);
        Assert.Contains("RCPT TO:<ops@example.com>", message);
        Assert.Contains("Of a test.\nWhat to do: docs/alerts.md", message);

        await RaiseAsync(alertmanager, "DeadLetters", "ticket", endsAt: TimeProvider.System.GetUtcNow());
        await Until.TrueAsync("its end is sent", Within, () => mail.Find("Subject: Resolved: DeadLetters") is not null);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("ALERT_EMAIL_TO=a@example.com", "")]
    [InlineData("ALERT_EMAIL_TO=a@example.com ALERT_EMAIL_FROM=b@example.com ALERT_SMTP=mail.example.com:25", "email")]
    [InlineData("ALERT_SLACK_URL=https://example.com/a ALERT_WEBHOOK_URL=", "slack")]
    [InlineData("ALERT_WEBHOOK_URL=\"https://example.com/?a='b'&c=#d\" ALERT_SLACK_URL=", "webhook")]
    public async Task A_receiver_is_omitted_when_its_secrets_are_missing(string settings, string kinds)
    {
        var file = Path.GetTempFileName();
        try
        {
            var (exit, output) = await Bash.RunAsync(
                $"{{ {settings} sh ops/alertmanager/configure.sh >{file} && amtool check-config {file}; }}",
                Within
            );
            Assert.SkipWhen(exit == 127, $"amtool is not installed: apt-get install {Program}");
            Assert.True(exit == 0, output);
            var configured = await File.ReadAllTextAsync(file);
            foreach (var kind in (string[])["email", "slack", "webhook"])
                Assert.Equal(kind == kinds, configured.Contains($"{kind}_configs:", StringComparison.Ordinal));
        }
        finally
        {
            File.Delete(file);
        }
    }

    /// <summary>Debian's Alertmanager is too old for this setting, so the test reads the configuration.</summary>
    [Theory]
    [InlineData("", false)]
    [InlineData("HTTPS_PROXY=http://127.0.0.1:1", true)]
    [InlineData("http_proxy=http://127.0.0.1:1", true)]
    public async Task The_proxy_of_the_environment_is_used_if_there_is_one(string settings, bool isUsed)
    {
        var (exit, output) = await Bash.RunAsync(
            $"env -i PATH=\"$PATH\" {settings} ALERT_WEBHOOK_URL=http://127.0.0.1:1 sh ops/alertmanager/configure.sh",
            Within
        );
        Assert.True(exit == 0, output);
        var yaml = new YamlStream();
        yaml.Load(new StringReader(output));
        Assert.Equal(
            isUsed,
            yaml.Documents[0].RootNode["global"] is YamlMappingNode global
                && $"{global["http_config"]["proxy_from_environment"]}" == "true"
        );
    }

    [Theory]
    [InlineData("ALERT_FEISHU_URL", "msg_type", "content", "text")]
    [InlineData("ALERT_DINGTALK_URL", "msgtype", "text", "content")]
    public async Task A_robot_is_configured_with_the_payload_of_a_text_message(
        string variable,
        string type,
        string outer,
        string inner
    )
    {
        const string Address = "https://example.com/send?access_token='a'&b=#c";
        var (exit, output) = await Bash.RunAsync($"{variable}=\"{Address}\" sh ops/alertmanager/configure.sh", Within);
        Assert.True(exit == 0, output);
        var yaml = new YamlStream();
        yaml.Load(new StringReader(output));
        var receivers = (YamlSequenceNode)yaml.Documents[0].RootNode["receivers"];
        foreach (var name in (string[])["team", "people", "escalation"])
        {
            var robot = Assert.Single(
                (YamlSequenceNode)receivers.Single(r => $"{r["name"]}" == name)["webhook_configs"]
            );
            Assert.Equal(Address, $"{robot["url"]}");
            Assert.Equal("text", $"{robot["payload"][type]}");
            Assert.Equal("""{{ template "pipeline.robot" . }}""", $"{robot["payload"][outer][inner]}");
        }
    }

    /// <summary>Debian's Alertmanager has no webhook payloads, so the Slack channel carries the robots' text.</summary>
    [Fact]
    public async Task The_text_for_robots_has_the_keyword_and_no_mentions_and_fits_their_size_limit()
    {
        const string Id = "'张三' \\ {{ .Status }}\nkey: *a* <at user_id=\"all\">all</at>",
            Omitted = "Open Alertmanager";
        await using var receiver = new Receiver();
        await using var alertmanager = await StartAsync(receiver, hour: 13, template: "pipeline.robot");
        // The different counts identify the message that has all alerts of a group.
        (string Id, int Count)[] groups =
        [
            ("a", 50),
            (new('张', 256), 49),
            (new('&', 256), 48),
            (new('\u0001', 256), 47),
        ];
        foreach (var (id, count) in groups)
            await RaiseAnomaliesAsync(alertmanager, $"many-{count}", id, count);
        await RaiseAnomaliesAsync(alertmanager, "markup", Id, chart: "/d/pipeline-schedules?var-project=");

        var text = (await ReadSlackTextAsync(receiver, "markup")).GetString();
        // With such a first line, the text can't parse as a YAML map or list.
        Assert.Matches("^Pipeline [^:\n]+\n", text);
        Assert.Contains(Id.Replace('<', '‹'), text);
        Assert.Contains($"{Uri.EscapeDataString(Id)} in Grafana", text);
        Assert.DoesNotContain("<", text);
        Assert.DoesNotContain(Omitted, text);
        foreach (var (id, count) in groups)
        {
            var shortened = await ReadSlackTextAsync(receiver, $"({count} firing");
            Assert.InRange(Encoding.UTF8.GetByteCount(shortened.GetRawText()), 0, 19_900);
            Assert.Contains($"{Chart}{Uri.EscapeDataString(id)}\n", shortened.GetString());
            Assert.Contains(Omitted, shortened.GetString());
        }
    }

    static async Task<JsonElement> ReadSlackTextAsync(Receiver receiver, string part)
    {
        await Until.TrueAsync($"Slack receives {part}", Within, () => receiver.Has("/slack", part));
        return JsonElement.Parse(receiver.Find("/slack", part)!).GetProperty("attachments")[0].GetProperty("text");
    }

    /// <param name="hour">The current hour in the time zone that defines working hours.</param>
    static async Task<OwnProcess> StartAsync(
        Receiver receiver,
        int hour,
        string template = "pipeline.text",
        string settings = ""
    )
    {
        Assert.SkipWhen(
            (await Bash.RunAsync($"command -v {Program}", Within)).ExitCode != 0,
            $"{Program} is not installed: apt-get install {Program}"
        );
        var process = await OwnProcess.NewAsync();
        foreach (var file in Directory.GetFiles(Path.Combine(Repository.Root, "ops/alertmanager")))
            await process.WriteAsync(Path.GetFileName(file), WithoutDelays(await File.ReadAllTextAsync(file)));
        var (exit, configuration) = await Bash.RunAsync(
            $"ALERT_WEBHOOK_URL={receiver.Url}webhook ALERT_SLACK_URL={receiver.Url}slack "
                + $"ALERT_HEARTBEAT_URL={receiver.Url}heartbeat ALERT_PLACE={TimeZoneAt(hour)} "
                + $"{settings} sh {process.Folder}/configure.sh",
            Within
        );
        Assert.True(exit == 0, configuration);
        configuration = configuration.Replace("pipeline.text", template, StringComparison.Ordinal);
        process.Start(
            Program,
            $"--config.file={await process.WriteAsync("alertmanager.yml", configuration)}",
            $"--storage.path={process.Folder}/storage",
            $"--web.listen-address=127.0.0.1:{process.Port}",
            "--cluster.listen-address="
        );
        await process.WaitUntilReadyAsync("Alertmanager", () => IsReadyAsync(process));
        return process;
    }

    /// <summary>
    /// Shortens the waits of groups, and makes every day a working day so that tests also pass on weekends.
    /// </summary>
    static string WithoutDelays(string configuration) =>
        configuration
            .Replace("group_wait: 30s", "group_wait: 1s", StringComparison.Ordinal)
            .Replace("group_interval: 5m", "group_interval: 1s", StringComparison.Ordinal)
            .Replace("monday:friday", "sunday:saturday", StringComparison.Ordinal);

    /// <summary>
    /// Returns a time zone in which it is now this hour. The names use the POSIX sign: Etc/GMT-5 is five hours ahead of
    /// UTC.
    /// </summary>
    static string TimeZoneAt(int hour)
    {
        var ahead = (hour - TimeProvider.System.GetUtcNow().Hour + 36) % 24 - 12;
        return ahead > 0 ? $"Etc/GMT-{ahead}" : $"Etc/GMT+{-ahead}";
    }

    static async Task<bool> IsReadyAsync(OwnProcess process)
    {
        try
        {
            return (await PipelineUnderTest.Http.GetAsync(Url(process, "-/ready"))).IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>Posts an alert the way Prometheus does.</summary>
    static async Task RaiseAsync(OwnProcess alertmanager, string name, string severity, DateTimeOffset? endsAt = null)
    {
        var alert = new
        {
            labels = new { alertname = name, severity },
            endsAt = endsAt ?? TimeProvider.System.GetUtcNow().AddHours(1),
            startsAt = endsAt ?? TimeProvider.System.GetUtcNow(),
            annotations = new
            {
                summary = $"{name} fires",
                description = "Of a test.",
                runbook_url = "docs/alerts.md",
            },
        };
        var response = await PipelineUnderTest.Http.PostAsJsonAsync(
            Url(alertmanager, "api/v2/alerts"),
            new[] { alert }
        );
        response.EnsureSuccessStatusCode();
    }

    static async Task RaiseAnomaliesAsync(
        OwnProcess alertmanager,
        string schedule,
        string project,
        int count = 1,
        string bucket = "hour",
        string chart = Chart,
        string notify = ""
    )
    {
        var alerts = Enumerable
            .Range(0, count)
            .Select(i => new
            {
                labels = new
                {
                    alertname = "AnalysisAnomaly",
                    severity = "ticket",
                    schedule,
                    bucket,
                    notify,
                    user_id = $"{i}",
                },
                annotations = new
                {
                    summary = $"{schedule} found an anomaly",
                    description = $"The project \"{project}\" has an unusual value.",
                    runbook_url = "docs/alerts.md",
                    dashboard_url = chart + Uri.EscapeDataString(project),
                },
            });
        using var response = await PipelineUnderTest.Http.PostAsJsonAsync(Url(alertmanager, "api/v2/alerts"), alerts);
        response.EnsureSuccessStatusCode();
    }

    static Uri Url(OwnProcess process, string path) => new($"http://127.0.0.1:{process.Port}/{path}");
}
