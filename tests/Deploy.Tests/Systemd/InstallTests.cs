using System.Net;
using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Systemd;

/// <summary>A new server, set up from the guide and then operated. The steps share one machine, because it starts slowly.</summary>
[Slow]
[Collection(Builds.Collection)]
public sealed class InstallTests
{
    const string Deploy = SystemdHost.Deploy,
        Settings = "/etc/pipeline/pipeline.env";

    [Fact(Explicit = true)]
    public async Task The_guide_installs_a_hardened_service_that_can_be_operated_and_opened_to_the_network()
    {
        var archive = Builds.CurrentArchive;
        await using var host = await SystemdHost.StartAsync(
            "postgresql-client python3-numpy python3-scipy python3-sklearn python3-statsmodels ufw"
        );
        await host.CopyAsync(archive, "install");

        Assert.Contains("is healthy", await host.FollowGuideAsync("Install", "install"));

        await using (var sender = new SteadySender(await host.AddressAsync(SystemdHost.ProxyPort)))
        {
            await sender.WaitForProgressAsync();
            await TheUnitsAreHardenedAsync(host);
            await PythonIsIsolatedAsync(host);
            await BadSettingsLeaveTheServiceRunningAsync(host);
            await TheServiceCanBeManagedAsync(host);
            await OldBackupsAreDeletedOnlyAfterANewOneAsync(host);
            await host.AssertAllStoredAsync(sender);
        }
        await RemoteAccessNeedsKeysAsync(host);
        await IngestCanServeHttpsAsync(host);
    }

    static async Task TheUnitsAreHardenedAsync(SystemdHost host)
    {
        string[] units = ["", "-ingest@8080", "-processors@8081", "-backup", "-erasures"];
        foreach (var unit in units)
            Assert.InRange(
                UnitFileTests.Exposure(
                    await host.RunAsync($"systemd-analyze security pipeline{unit}.service | tail -n 1")
                ),
                0,
                3
            );
        const string Process = "$(systemctl show --value -p MainPID pipeline)";
        Assert.Equal("pipeline", await host.RunAsync($"ps -o user= -p {Process}"));
        Assert.DoesNotContain(
            "s3cret",
            await host.RunAsync($"sudo cat /proc/{Process}/environ /proc/{Process}/cmdline")
        );
        Assert.DoesNotContain("s3cret", await host.RunAsync("sudo journalctl --unit 'pipeline*'"));
        Assert.Contains("Application started", await host.RunAsync("sudo pipeline-service logs -p info..info"));
        Assert.DoesNotContain("Application started", await host.RunAsync("sudo pipeline-service logs -p warning"));
    }

    static async Task PythonIsIsolatedAsync(SystemdHost host)
    {
        await host.WaitForAsync("curl -s http://127.0.0.1:8081/health | grep -o isolation");
        var isolation = (await host.GetAsync("http://127.0.0.1:8081/health"))["analysis"]!["python"]!["isolation"];
        var complete = JsonNode.Parse(
            """{"processes":"pid_namespace","network":"none","files":"read_only","system_calls":"filtered"}"""
        );
        Assert.True(JsonNode.DeepEquals(complete, isolation), $"{isolation}");

        // The algorithm stays below a worker's own limit, but exceeds the service's.
        var before = await host.InvocationsAsync();
        await host.RunAsync(
            """
            printf '%s\n' 'def greedy(data, params):' '    return {"value": len(b"x" * int(data[0]))}' |
              sudo tee /opt/pipeline/current/app/python/algorithms/greedy.py
            sudo systemctl set-property --runtime pipeline MemoryMax=800M
            """
        );
        static string Analyze(int bytes) =>
            $$$"""curl -sS http://127.0.0.1:8080/api/v1/analyze --json '{"algorithm":"greedy","input":{"values":[{{{bytes}}}]}}'""";
        await host.WaitForAsync($"{Analyze(7)} | grep '\"value\":7'");
        Assert.Contains("signal 9", await host.RunAsync(Analyze(900_000_000)));
        await host.WaitForAsync($"{Analyze(8)} | grep '\"value\":8'");
        Assert.Equal(before, await host.InvocationsAsync());
        await host.RunAsync(
            "sudo systemctl set-property --runtime pipeline MemoryMax=4G; sudo rm /opt/pipeline/current/app/python/algorithms/greedy.py"
        );
    }

    static async Task BadSettingsLeaveTheServiceRunningAsync(SystemdHost host)
    {
        var before = await host.InvocationsAsync();
        const string Again = "sudo install/pipeline/systemd/deploy";
        await host.RunAsync($"sudo cp {Settings} saved.env");
        (string Change, string Message)[] mistakes =
        [
            ("$a Pipeline__Kafka__Partitions=many", "Pipeline:Kafka:Partitions"),
            ("$a export Pipeline__Auth__Mode=Keys", "without 'export'"),
            (@"1s/^/\xEF\xBB\xBF/", "byte order mark"),
            ("$a Kestrel__Endpoints__Http__Url=http://127.0.0.1:8080", "Remove the Kestrel__Endpoints"),
            ("$a PROCESSORS_ADDRESS=pipeline.example", "anyone who can reach http://pipeline.example:8081"),
        ];
        foreach (var (change, message) in mistakes)
        {
            Assert.Contains(message, await host.RunAsync($"sudo sed -i '{change}' {Settings}; {Again}", exitCode: 1));
            await host.RunAsync($"sudo cp saved.env {Settings}");
        }

        Assert.Contains("already running", await host.RunAsync(Again));
        Assert.Equal(before, await host.InvocationsAsync());
    }

    static async Task TheServiceCanBeManagedAsync(SystemdHost host)
    {
        const string Manage = "sudo pipeline-service";
        Assert.Contains("needs root", await host.RunAsync("pipeline-service stop", exitCode: 1));
        await host.RunAsync($"{Manage} stop");
        Assert.Equal("success", await host.RunAsync("systemctl show --value -p Result pipeline"));
        await host.RunAsync($"{Manage} status", exitCode: 3);
        Assert.Contains("pipeline.service: inactive", await host.RunAsync($"{Manage} health", exitCode: 1));
        await host.RunAsync($"{Manage} start");
        var before = await host.InvocationsAsync();
        await host.RunAsync($"{Manage} restart");
        Assert.NotEqual(before, await host.InvocationsAsync());

        // The input ends without "quit".
        var menu = await host.RunAsync($@"printf '4\nwhat\n6\n' | {Manage}");
        Assert.Contains($"Release: {Builds.CurrentVersion}", menu);
        Assert.Contains("Enter a number from 1 to 7", menu);
        Assert.Contains("""8081/health/ready: {"status":"ready"}""", menu);
        Assert.Contains("Python:", menu);
        Assert.DoesNotContain("Python is optional", menu);

        const string Odd = """/var/lib/pipeline/a 'b' "c" $HOME ${HOME} %n ;.dump""";
        await host.RunAsync($"sudo pipeline backup {SystemdHost.Quote(Odd)} && sudo test -s {SystemdHost.Quote(Odd)}");
    }

    static async Task OldBackupsAreDeletedOnlyAfterANewOneAsync(SystemdHost host)
    {
        const string Count = "sudo find /var/backups/pipeline -name 'pipeline-*.dump' | wc -l";
        await host.RunAsync(
            """
            systemctl is-active pipeline-backup.timer && systemctl is-active pipeline-erasures.timer
            sudo systemctl stop pipeline-backup.timer pipeline-erasures.timer pipeline-backup pipeline-erasures
            sudo find /var/backups/pipeline -type f -delete
            for day in {10..29}; do
              sudo -u pipeline touch -d 2020-01-$day /var/backups/pipeline/pipeline-202001${day}T020000Z.dump
            done
            sudo mv /usr/bin/pg_dump /usr/lib/postgresql /var/tmp
            """
        );
        await host.RunAsync("sudo systemctl start pipeline-backup", exitCode: 1);
        Assert.Equal("20", await host.RunAsync(Count));
        Assert.Contains(
            "The backup failed, so nothing was deployed",
            await host.RunAsync("sudo install/pipeline/systemd/deploy --layout separate", exitCode: 1)
        );
        Assert.Equal(["pipeline.service"], await host.RunningUnitsAsync());

        await host.RunAsync(
            """
            sudo mv /var/tmp/pg_dump /usr/bin && sudo mv /var/tmp/postgresql /usr/lib
            sudo systemctl start pipeline-backup
            sudo sh -c 'cd /var/backups/pipeline && sha256sum -c pipeline-*.sha256 && rm erasures.json'
            sudo systemctl start pipeline-erasures
            sudo test -s /var/backups/pipeline/erasures.json
            sudo test -e /var/backups/pipeline/pipeline-20200117T020000Z.dump
            """
        );
        Assert.Equal("14", await host.RunAsync(Count));
    }

    static async Task RemoteAccessNeedsKeysAsync(SystemdHost host)
    {
        const string Listeners =
            "ss -Hltn '( sport = 8080 or sport = 8081 )' | awk '{ print $4 }' | LC_ALL=C sort | xargs";
        await host.RunAsync("sudo ufw allow 22/tcp && sudo ufw logging off && sudo ufw --force enable");
        Assert.Contains("needs authentication", await host.RunAsync($"{Deploy} --enable-remote", exitCode: 1));
        Assert.Equal("127.0.0.1:8080 127.0.0.1:8081", await host.RunAsync(Listeners));

        var output = await host.FollowGuideAsync("Accept remote clients");

        Assert.Contains("Opened port 8080 in ufw", output);
        Assert.Contains("without TLS", output);
        Assert.Contains("already running", await host.RunAsync(Deploy));
        Assert.Equal("*:8080 127.0.0.1:8081", await host.RunAsync(Listeners));
        var ingest = await host.AddressAsync(8080);
        using var http = new HttpClient();
        using var anonymous = await http.GetAsync(new Uri(ingest, "api/v1/projects"));
        Assert.Equal(HttpStatusCode.Unauthorized, anonymous.StatusCode);
        var key = await host.RunAsync(
            """
            sudo PIPELINE_API_KEY_FILE=admin.key pipeline keys add tool --role producer 2> /dev/null
            """
        );
        await using (var sender = new SteadySender(ingest, key))
            await sender.WaitForProgressAsync();

        await host.RunAsync($"sudo sed -i /Auth__Mode/d {Settings}; sudo systemctl restart pipeline", exitCode: 1);
        Assert.Equal("", await host.RunAsync(Listeners));
        await host.RunAsync($"echo Pipeline__Auth__AllowAnonymous=true | sudo tee -a {Settings} && {Deploy}");
        Assert.Equal("*:8080 127.0.0.1:8081", await host.RunAsync(Listeners));
        await host.RunAsync($"sudo sed -i /AllowAnonymous/d {Settings}");
        Assert.Contains("Closed port 8080 in ufw", await host.RunAsync($"{Deploy} --disable-remote"));
        Assert.DoesNotContain("8080", await host.RunAsync("sudo ufw status"));
        Assert.Equal("127.0.0.1:8080 127.0.0.1:8081", await host.RunAsync(Listeners));
    }

    static async Task IngestCanServeHttpsAsync(SystemdHost host)
    {
        await host.RunAsync(
            $"""
            cd /etc/pipeline
            sudo openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout privkey.pem -out fullchain.pem
            sudo chgrp pipeline privkey.pem && sudo chmod 640 privkey.pem
            printf '%s\n' INGEST_SCHEME=https Kestrel__Certificates__Default__Path=$PWD/fullchain.pem \
              Kestrel__Certificates__Default__KeyPath=$PWD/privkey.pem | sudo tee -a {Settings}
            {Deploy}
            curl -sSf --cacert fullchain.pem https://localhost:8080/health/ready
            """
        );
    }
}
