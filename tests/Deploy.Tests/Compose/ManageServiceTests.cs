using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Compose;

/// <summary>
/// Both scripts with the real <c>docker compose config</c>. The calls that need an engine are recorded instead.
/// <c>./dev test --compose</c> runs the scripts with an engine.
/// </summary>
[Release]
public sealed class ManageServiceTests : IDisposable
{
    const string Team = """
        services:
          processors:
            ports: !reset []
            deploy: { replicas: 2 }
          analysis:
            extends: { file: compose.yaml, service: processors }
            ports: !reset []
        """;

    readonly string _folder = Directory.CreateTempSubdirectory("pipeline manage $").FullName;

    public static TheoryData<string> Scripts => ["manage-service", "manage-service.ps1"];

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task Rebuild_replaces_all_processors_first_and_uses_every_override_file(string script)
    {
        Write("compose/compose.override.yaml", Team);
        Write("my team.yaml", "services: { alertmanager: { profiles: [off] } }");

        var run = await RunAsync(script, "-f 'my team.yaml' rebuild");

        var compose = $"compose -f compose.yaml -f compose.override.yaml -f {_folder}/my team.yaml";
        Assert.True(run.ExitCode == 0, run.Output);
        Assert.Equal(
            [
                $"{compose} build",
                $"{compose} up -d --wait analysis processors",
                $"{compose} up -d --wait",
                $"{compose} restart prometheus",
                $"{compose} up -d --wait prometheus",
            ],
            run.Changes
        );
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task Rebuild_does_not_touch_Ingest_and_shows_the_log_if_the_processors_fail(string script)
    {
        Write("containers", "secrets exited  0\nprocessors running unhealthy 0\ningest running healthy 0\n");

        var run = await RunAsync(script, "rebuild", failing: "*up -d*");

        Assert.Equal(1, run.ExitCode);
        Assert.Equal(
            ["compose build", "compose up -d --wait processors", "compose -p pipeline logs --tail 15 processors"],
            run.Changes
        );
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task Health_counts_the_replicas_that_are_healthy_and_ready(string script)
    {
        Write("compose/compose.override.yaml", Team);
        const string Services =
            "alertmanager analysis grafana influx ingest kafka postgres processors prometheus rabbitmq";
        var containers = string.Concat(Services.Split().Select(s => $"{s} {s}-1 running healthy\n"));
        Write("containers", $"{containers}node-exporter node-1 running \nprocessors processors-2 running healthy\n");

        var healthy = await RunAsync(script, "health");
        var unready = await RunAsync(script, "health", failing: "exec processors-2 *");

        Assert.True(healthy.ExitCode == 0, healthy.Output);
        Assert.Equal(1, unready.ExitCode);
        Assert.Contains("processors: 1 of 2 healthy", unready.Output, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task Without_a_terminal_clean_lists_the_data_and_deletes_it_only_with_yes(string script)
    {
        Write("compose/.env", "COMPOSE_PROJECT_NAME=team\r\n");

        var unconfirmed = await RunAsync(script, "clean", input: "team\n");
        var confirmed = await RunAsync(script, "clean --yes");

        Assert.Equal(2, unconfirmed.ExitCode);
        Assert.Contains("volume team_postgres", unconfirmed.Output, StringComparison.Ordinal);
        Assert.Empty(unconfirmed.Changes);
        Assert.Equal(0, confirmed.ExitCode);
        Assert.Equal(["compose -p team down --volumes --remove-orphans"], confirmed.Changes);
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task The_menu_continues_after_a_mistake_and_exits_at_the_end_of_input(string script)
    {
        var run = await RunAsync(script, "", input: "9\n\nclean ingest\nrestart ingest\r\n2");

        Assert.True(run.ExitCode == 0, run.Output);
        Assert.Contains("Unknown command '9'", run.Output, StringComparison.Ordinal);
        Assert.Equal(["compose stop ingest", "compose up -d --wait ingest", "compose -p pipeline stop"], run.Changes);
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task Mistakes_have_their_own_exit_codes_and_change_nothing(string script)
    {
        Write("broken.yaml", "services: [");
        (string Arguments, string Failing, int ExitCode, string Message)[] cases =
        [
            ("start", "compose version", 3, "Install it"),
            ("start", "ps -q", 3, "Start Docker"),
            ("-f missing.yaml start", "", 2, "missing.yaml"),
            ("start -f team.yaml", "", 2, "before the command"),
            ("-f broken.yaml clean --yes", "", 1, "yaml"),
        ];
        foreach (var (arguments, failing, exitCode, message) in cases)
        {
            var run = await RunAsync(script, arguments, failing);
            Assert.True(run.ExitCode == exitCode && run.Output.Contains(message, StringComparison.Ordinal), run.Output);
            Assert.Empty(run.Changes);
        }
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task Only_a_new_installation_on_Windows_gets_a_gRPC_port_that_Windows_does_not_reserve(string script)
    {
        const string Own = "INGEST_PORT=9000",
            Moved = $"{Own} GRPC_PORT=15051";
        Write("ports.env", "GRPC_PORT=50051");
        Write("other.env", "GRAFANA_PORT=3001");
        (string Variables, string Arguments, string Before, string After)[] cases =
        [
            ("OS=Windows_NT VOLUMES=", "start", Own, Moved),
            ("WSL_DISTRO_NAME=Debian VOLUMES=", "rebuild", Own, Moved),
            ("OS=Windows_NT", "rebuild", Own, Own),
            ("VOLUMES=", "start", Own, Own),
            ("OS=Windows_NT VOLUMES=", "start", "GRPC_PORT=50051", "GRPC_PORT=50051"),
            ("OS=Windows_NT VOLUMES=", "--env-file ports.env start", Own, Own),
        ];
        foreach (var (variables, arguments, before, after) in cases)
        {
            Write("compose/.env", before);
            var run = await RunAsync(script, arguments, variables: variables);
            Assert.True(run.ExitCode == 0, run.Output);
            Assert.Equal(after, string.Join(' ', await File.ReadAllLinesAsync($"{_folder}/compose/.env")));
        }

        File.Delete($"{_folder}/compose/.env");
        var first = await RunAsync(script, "--env-file other.env start", variables: "OS=Windows_NT VOLUMES=");
        Assert.Equal([$"compose --env-file .env --env-file {_folder}/other.env up -d --wait"], first.Changes);
    }

    [Fact]
    public async Task Both_scripts_print_the_same_help() =>
        Assert.Equal(
            (await RunAsync("manage-service", "--help")).Output,
            (await RunAsync("manage-service.ps1", "--help")).Output
        );

    /// <param name="failing">A shell pattern for the arguments with which <c>docker</c> fails.</param>
    /// <param name="variables">Assignments for the shell. With <c>VOLUMES=</c>, the project has no volumes.</param>
    async Task<(int ExitCode, string Output, string[] Changes)> RunAsync(
        string script,
        string arguments,
        string failing = "",
        string input = "",
        string variables = ""
    )
    {
        foreach (var name in (string[])["compose.yaml", script])
            Write($"compose/{name}", await File.ReadAllTextAsync(Path.Combine(Repository.Root, "compose", name)));
        Write("input", input);
        Write("changes", "");
        Write(
            "docker",
            $"""
            #!/bin/sh
            case $* in
              *' config') shift && exec '{DeployTools.Compose}' "$@" ;;
              'compose version' | 'ps '* | 'exec '*) ;;
              'volume ls '*) [ -z "$VOLUMES" ] || echo "  volume $VOLUMES" ;;
              *' ps '*) cat '{_folder}/containers' ;;
              *) echo "$*" >>'{_folder}/changes' ;;
            esac
            case $* in $FAILING) exit 1 ;; esac
            """
        );
        var shell = script.EndsWith(".ps1", StringComparison.Ordinal)
            ? $"'{DeployTools.PowerShell}' -NoProfile"
            : "bash";
        var (exitCode, output) = await Bash.RunAsync(
            $"cd '{_folder}' && chmod +x docker && PATH=$PWD:$PATH FAILING='{failing}' VOLUMES=team_postgres"
                + $" OS= WSL_DISTRO_NAME= {variables} {shell} compose/{script} {arguments} <input",
            TimeSpan.FromMinutes(5)
        );
        return (exitCode, output, await File.ReadAllLinesAsync(Path.Combine(_folder, "changes")));
    }

    void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.Combine(_folder, "compose"));
        File.WriteAllText(Path.Combine(_folder, name), text);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
