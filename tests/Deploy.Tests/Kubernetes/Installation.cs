using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Kubernetes;

/// <param name="HasStarted">Whether the host's container has run, which follows the init container.</param>
sealed record Pod(
    string Name,
    string Deployment,
    string Tag,
    bool HasStarted,
    bool IsRunning,
    bool IsReady,
    int Restarts
)
{
    public bool IsIngest => Deployment.StartsWith("ingest", StringComparison.Ordinal);
}

/// <summary>An operator's shell for one installation. Its servers run in a second namespace.</summary>
sealed partial class Installation : IAsyncDisposable
{
    const string Guide = "docs/install/kubernetes.md";

    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(20);

    readonly string _namespace = $"test-{Guid.NewGuid():N}"[..13];
    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-kubernetes").FullName;
    readonly Stopwatch _time = Stopwatch.StartNew();
    readonly HttpClient _http = new();

    string _variables = "";
    Process? _portForward;

    public string Servers => $"{_namespace}-servers";

    /// <summary>Ingest's Service, through the relay.</summary>
    public Uri Ingest { get; } = new($"http://127.0.0.1:{Ports.Free()}");

    public string Host(string server) => $"{server}.servers.{Servers}";

    /// <summary>The user, password and host of a server in the test cluster.</summary>
    public string Login(string server) => $"pipeline:secret@{Host(server)}";

    public async Task StartServersAsync(Cluster cluster, bool withOptional)
    {
        _variables = await cluster.StartAsync();
        // The guide changes the current context, so each installation has its own copy.
        await RunAsync("cp \"$KUBECONFIG\" kubeconfig");
        // Helm's default timeout is too short for a busy machine.
        _variables += """

            helm() {
              case "$*" in package* | *--timeout*) command helm "$@" ;; *) command helm "$@" --timeout 15m ;; esac
            }
            """;
        _variables += $"\nexport KUBECONFIG='{_folder}/kubeconfig' KUBECACHEDIR='{_folder}/cache'";
        await RunAsync(
            $"""
            kubectl create namespace {Servers}
            until kubectl -n {Servers} get serviceaccount default; do sleep 1; done
            sed 's/NAMESPACE/{Servers}/; s/RELEASE/{_namespace}/; s/IMAGE/{Builds.Image}:{Builds.CurrentVersion}/' \
              '{Repository.Root}/tests/Deploy.Tests/Kubernetes/servers.yaml' |
              kubectl -n {Servers} apply -f - {(withOptional ? "" : "-l '!optional'")}
            kubectl -n {Servers} wait --for=condition=Ready pod --all --timeout=10m
            echo 'postgres://{Login("postgres")}/pipeline' > postgres-uri.txt
            """
        );
        // The loop reconnects, because kubectl exits if a client resets a connection.
        var forward = $"while sleep 1; do kubectl -n {Servers} port-forward relay {Ingest.Port}:8080; done &>/dev/null";
        _portForward = Process.Start("bash", ["-c", $"{_variables}\n{forward}"]);
    }

    /// <summary>Sets the guide's <c>CHART</c> to a chart as the release with this image tag would have it.</summary>
    public Task UseChartAsync(string tag) =>
        DefineAsync(
            $"CHART={tag}/pipeline-{Builds.CurrentVersion}.tgz",
            $"helm package '{Chart.Folder}' --version {Builds.CurrentVersion} --app-version {tag} -d {tag}"
        );

    public Task UsePreviousChartAsync() => DefineAsync($"CHART='{Builds.PreviousChart}'");

    /// <summary>Starts sending as soon as every Ingest pod has loaded the new key in this file.</summary>
    public async Task<SteadySender> StartSenderAsync(string keyFile)
    {
        foreach (var pod in (await PodsAsync()).Where(p => p.IsIngest))
            await WaitAsync(
                $"{pod.Name} knows {keyFile}",
                () =>
                    RunAsync(
                        $"sed 's/^/X-API-Key: /' {keyFile} | kubectl exec -i {pod.Name} -- "
                            + "curl -sS -H @- -o /dev/null -w '%{http_code}' http://127.0.0.1:8080/api/v1/me"
                    ),
                status => status != "401"
            );
        return new SteadySender(Ingest, Read(keyFile));
    }

    /// <summary>Keeps a variable or function for all later commands.</summary>
    public async Task DefineAsync(string definition, string after = ":")
    {
        await RunAsync(after);
        _variables += $"\n{definition}";
    }

    /// <summary>One block of commands from the guide, with this installation's names.</summary>
    public string Commands(string heading, int block = 0)
    {
        var commands = Documentation
            .Commands(Guide, heading)
            .Split("\n\n")[block]
            .Replace("namespace pipeline", $"namespace {_namespace}", StringComparison.Ordinal)
            .Replace("registry.example/pipeline", Builds.Image, StringComparison.Ordinal)
            .Replace("kafka.example", Host("kafka"), StringComparison.Ordinal)
            .Replace("deploy/kubernetes", $"'{Repository.Root}/deploy/kubernetes'", StringComparison.Ordinal);
        foreach (Match function in ShellFunction().Matches(commands))
            _variables += $"\n{function.Value}";
        return commands;
    }

    public Task<string> FollowAsync(string heading, int block = 0)
    {
        Log($"{heading}, block {block}");
        return RunAsync(Commands(heading, block));
    }

    public async Task<string> RunAsync(string script)
    {
        var (exitCode, output) = await TryAsync(script);
        if (exitCode != 0)
            Assert.Fail($"{script}\n{output}\n{(await TryAsync("kubectl get pods")).Output}");
        return output.Trim();
    }

    public async Task<string> FailAsync(string script)
    {
        var (exitCode, output) = await TryAsync(script);
        Assert.True(exitCode != 0, $"This should have failed: {script}\n{output}");
        return output;
    }

    public Task<(int ExitCode, string Output)> TryAsync(string script) =>
        Bash.RunAsync($"(set -eo pipefail\ncd '{_folder}'\n{_variables}\n{script}\n)", Deadline);

    public void Log(string text) => CurrentTest.Log($"{_time.Elapsed:mm\\:ss} {text}");

    public string Read(string file) => File.ReadAllText(Path.Combine(_folder, file)).Trim();

    public Task<string> SqlAsync(string sql, string database = "pipeline") =>
        RunAsync($"kubectl -n {Servers} exec postgres -- psql -U pipeline -d {database} -Atc \"{sql}\"");

    /// <summary>A request to Ingest's Service with the admin key. It is repeated until it succeeds.</summary>
    public async Task<JsonNode> RequestAsync(string path, string? body = null)
    {
        var (_, text) = await WaitAsync(path, SendAsync, response => response.IsSuccess);
        return JsonNode.Parse(text)!;

        async Task<(bool IsSuccess, string Text)> SendAsync()
        {
            using var request = new HttpRequestMessage(
                body is null ? HttpMethod.Get : HttpMethod.Post,
                new Uri(Ingest, path)
            );
            request.Headers.Add("X-API-Key", Read("admin.key"));
            request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
            try
            {
                using var response = await _http.SendAsync(request);
                return (response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
            {
                // The port forwarding is reconnecting.
                return (false, e.Message);
            }
        }
    }

    /// <summary>A request to one pod, with the admin key.</summary>
    public Task<string> GetFromPodAsync(string pod, string path) =>
        RunAsync(
            $"sed 's/^/X-API-Key: /' admin.key | kubectl exec -i {pod} -- curl -sS -H @- http://127.0.0.1:8080{path}"
        );

    public async Task<List<Pod>> PodsAsync()
    {
        var pods = JsonNode.Parse(await RunAsync("kubectl get pods -l pipeline/host -o json"))!["items"]!.AsArray();
        return
        [
            .. from pod in pods
            let status = pod["status"]!["containerStatuses"]?[0]
            let restarts = (int?)status?["restartCount"] ?? 0
            select new Pod(
                (string)pod["metadata"]!["name"]!,
                (string)pod["metadata"]!["labels"]!["pipeline/deployment"]!,
                ((string)pod["spec"]!["containers"]![0]!["image"]!).Split(':')[1],
                status is not null && (status["state"]!["waiting"] is null || restarts > 0),
                status?["state"]!["running"] is not null,
                (bool?)status?["ready"] ?? false,
                restarts
            ),
        ];
    }

    public Task<List<Pod>> WaitForPodsAsync(string what, Func<List<Pod>, bool> condition) =>
        WaitAsync(what, PodsAsync, condition);

    /// <summary>Polls once a second, because each poll starts a process.</summary>
    public static Task<T> WaitAsync<T>(string what, Func<Task<T>> poll, Func<T, bool> condition)
    {
        var isFirst = true;
        return Until.TrueAsync(
            what,
            TimeSpan.FromMinutes(2),
            async () =>
            {
                await Task.Delay(isFirst ? 0 : 1000);
                isFirst = false;
                return await poll();
            },
            condition
        );
    }

    /// <summary>Waits until the processors have stored everything that was accepted so far.</summary>
    public async Task<int> WaitUntilStoredAsync(SteadySender sender, string database = "pipeline")
    {
        await sender.WaitForProgressAsync();
        return await WaitUntilStoredAsync(sender.Accepted, database);
    }

    public async Task AssertStoredOnceAsync(SteadySender sender, string database = "pipeline")
    {
        var accepted = await sender.StopAsync();
        Assert.Equal(accepted, await WaitUntilStoredAsync(accepted, database));
        Assert.Equal("0", await SqlAsync("SELECT sum(abs(difference)) FROM pipeline.conservation", database));
        Log($"{accepted} events were accepted and stored. {sender.Retries} batches were retried.");
        Log(await RunAsync($"kubectl -n {Servers} logs relay --tail 30"));
    }

    Task<int> WaitUntilStoredAsync(int accepted, string database) =>
        WaitAsync(
            $"{accepted} events are stored",
            async () =>
                (int)
                    JsonNode.Parse(
                        await SqlAsync(
                            $"SELECT count(*) FROM pipeline.events WHERE project_id = '{SteadySender.Project}'",
                            database
                        )
                    )!,
            stored => stored >= accepted
        );

    public async ValueTask DisposeAsync()
    {
        _portForward?.Kill(entireProcessTree: true);
        _portForward?.Dispose();
        _http.Dispose();
        if (_variables != "")
        {
            // This is printed if the test has failed.
            var kubectl = $"kubectl -n {_namespace}";
            var state = await TryAsync(
                $"{kubectl} get pods; for pod in $({kubectl} get pods -o name); do {kubectl} logs $pod --prefix --tail 30 || true; done"
            );
            Log(state.Output);
            await TryAsync($"kubectl delete namespace {_namespace} {Servers} --ignore-not-found");
        }
        Directory.Delete(_folder, recursive: true);
    }

    [GeneratedRegex(@"(?m)^\w+\(\) \{( .*\}$|\n.*\n\})")]
    private static partial Regex ShellFunction();
}
