using System.Net.Http.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Alerts;

/// <summary>Debian's Alertmanager with our configuration, which tells a web server of the test.</summary>
[Slow]
public sealed class AlertmanagerTests
{
    const string Program = "prometheus-alertmanager";

    static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task An_alert_that_wakes_somebody_goes_to_the_webhook_and_to_Slack_whatever_the_hour()
    {
        await using var receiver = new Receiver();
        await using var alertmanager = await StartAsync(receiver, hour: 3);
        await RaiseAsync(alertmanager, "Heartbeat", "heartbeat");
        await RaiseAsync(alertmanager, "IngestDown", "page");

        await Until.TrueAsync("the webhook is told", Within, () => receiver.Has("/webhook", "\"IngestDown\""));
        await Until.TrueAsync("Slack is told", Within, () => receiver.Has("/slack", "IngestDown (page)"));
        await Until.TrueAsync("a service outside hears it", Within, () => receiver.Has("/heartbeat", "\"Heartbeat\""));
        Assert.False(receiver.Has("/webhook", "\"Heartbeat\""));
        Assert.True(receiver.Has("/slack", "docs/alerts.md in the Pipeline repository"));
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(13, true)]
    public async Task An_alert_that_can_wait_is_told_in_working_hours_of_the_place(int hour, bool isTold)
    {
        await using var receiver = new Receiver();
        await using var alertmanager = await StartAsync(receiver, hour);
        await RaiseAsync(alertmanager, "DeadLetters", "ticket");
        await RaiseAsync(alertmanager, "NoEvents", "ticket");
        if (isTold)
        {
            await Until.TrueAsync("dead letters are told", Within, () => receiver.Has("/webhook", "\"DeadLetters\""));
            await Until.TrueAsync("silence is told", Within, () => receiver.Has("/webhook", "\"NoEvents\""));
            return;
        }
        // What is raised later is told, and they are not.
        await RaiseAsync(alertmanager, "IngestRefuses", "page");
        await Until.TrueAsync("the later one is told", Within, () => receiver.Has("/webhook", "\"IngestRefuses\""));
        Assert.False(receiver.Has("/webhook", "\"DeadLetters\""));
        Assert.False(receiver.Has("/webhook", "\"NoEvents\""));
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("ALERT_EMAIL_TO=a@example.com", "")]
    [InlineData("ALERT_EMAIL_TO=a@example.com ALERT_EMAIL_FROM=b@example.com ALERT_SMTP=mail.example.com:25", "email")]
    [InlineData("ALERT_SLACK_URL=https://example.com/a ALERT_WEBHOOK_URL=", "slack")]
    [InlineData("ALERT_WEBHOOK_URL=\"https://example.com/?a='b'&c=#d\" ALERT_SLACK_URL=", "webhook")]
    public async Task A_receiver_without_its_secrets_is_left_out(string settings, string kinds)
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

    /// <param name="hour">What the clocks show now at the place whose working hours count.</param>
    static async Task<OwnProcess> StartAsync(Receiver receiver, int hour)
    {
        Assert.SkipWhen(
            (await Bash.RunAsync($"command -v {Program}", Within)).ExitCode != 0,
            $"{Program} is not installed: apt-get install {Program}"
        );
        var process = await OwnProcess.NewAsync();
        foreach (var file in Directory.GetFiles(Path.Combine(Repository.Root, "ops/alertmanager")))
            await process.WriteAsync(Path.GetFileName(file), Soon(await File.ReadAllTextAsync(file)));
        var (exit, configuration) = await Bash.RunAsync(
            $"ALERT_WEBHOOK_URL={receiver.Url}webhook ALERT_SLACK_URL={receiver.Url}slack "
                + $"ALERT_HEARTBEAT_URL={receiver.Url}heartbeat ALERT_PLACE={Place(hour)} "
                + $"sh {process.Folder}/configure.sh",
            Within
        );
        Assert.True(exit == 0, configuration);
        process.Start(
            Program,
            $"--config.file={await process.WriteAsync("alertmanager.yml", configuration)}",
            $"--storage.path={process.Folder}/storage",
            $"--web.listen-address=127.0.0.1:{process.Port}",
            "--cluster.listen-address="
        );
        await process.AnswersAsync("Alertmanager", () => IsReadyAsync(process));
        return process;
    }

    /// <summary>No test waits half a minute for other alerts, and it may be Sunday.</summary>
    static string Soon(string configuration) =>
        configuration
            .Replace("group_wait: 30s", "group_wait: 1s", StringComparison.Ordinal)
            .Replace("monday:friday", "sunday:saturday", StringComparison.Ordinal);

    /// <summary>The names of these zones have the sign of POSIX: Etc/GMT-5 is five hours ahead.</summary>
    static string Place(int hour)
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

    /// <summary>As Prometheus does it.</summary>
    static async Task RaiseAsync(OwnProcess alertmanager, string name, string severity)
    {
        var alert = new
        {
            labels = new { alertname = name, severity },
            annotations = new
            {
                summary = $"{name} fires",
                description = "Of a test.",
                runbook_url = "docs/alerts.md",
            },
        };
        var answer = await PipelineUnderTest.Http.PostAsJsonAsync(Url(alertmanager, "api/v2/alerts"), new[] { alert });
        answer.EnsureSuccessStatusCode();
    }

    static Uri Url(OwnProcess process, string path) => new($"http://127.0.0.1:{process.Port}/{path}");
}
