using Pipeline.Cli.Deploy.Checks;
using Pipeline.Cli.Deploy.Reading;
using Pipeline.Cli.Deploy.Targets;

namespace Pipeline.Cli.Deploy;

/// <summary><c>pipeline deploy</c>: checks a deployment file, and renders it for Compose, Helm or systemd.</summary>
static class DeployCommands
{
    public static Command Create() =>
        new("deploy", "Checks a deployment file (pipeline.yaml), and renders it for Compose, Helm or systemd")
        {
            Subcommands = { CreateCheck(), CreateRender() },
        };

    static Command CreateCheck()
    {
        var file = FileArgument();
        var command = new Command("check", "Lists everything in the file that can't work, with the line and the fix")
        {
            Arguments = { file },
            Options = { Listing.Json },
        };
        command.SetAction(parsed =>
        {
            var (path, problems) = (parsed.GetRequiredValue(file), new Problems());
            var deployment = Load(path, problems);
            if (deployment is { IsCluster: false })
                _ = new PortPlan(deployment, new Dictionary<int, string>(), problems);
            if (parsed.GetValue(Listing.Json))
                Listing.Write(ToJson(path, deployment, problems));
            else if (deployment is not null && problems.IsValid)
                Console.WriteLine($"{path} is valid: {Summarize(deployment)}");
            else
                Print(path, problems, Console.Out);
            if (!parsed.GetValue(Listing.Json))
                PrintWarnings(path, problems);
            return problems.IsValid ? CommandLine.Success : CommandLine.Failure;
        });
        return command;
    }

    static Command CreateRender()
    {
        var target = new Argument<string>("target")
        {
            Description = "What to write: a Compose override, Helm values or unit drop-ins",
        }.AcceptOnlyFromAmong("compose", "helm", "systemd");
        var file = FileArgument();
        var output = new Option<string>("--output", "-o")
        {
            Description = "The file to write, or the folder for systemd. Default: standard output",
        };
        var command = new Command("render", "Checks the file, and then writes it for Compose, Helm or systemd")
        {
            Arguments = { target, file },
            Options = { output },
        };
        command.SetAction(parsed =>
            Render(parsed.GetRequiredValue(target), parsed.GetRequiredValue(file), parsed.GetValue(output))
        );
        return command;
    }

    static Argument<string> FileArgument() =>
        new("file") { Description = "The deployment file", DefaultValueFactory = _ => "pipeline.yaml" };

    static int Render(string target, string path, string? output)
    {
        var problems = new Problems();
        var files = (Load(path, problems, target), target) switch
        {
            (null, _) => [],
            ({ } deployment, "systemd") => new SystemdDropIns(deployment, problems).Render(),
            ({ } deployment, "helm") => new() { [""] = HelmValues.Render(deployment, problems) },
            ({ } deployment, _) => new() { [""] = new ComposeOverride(deployment, problems).Render() },
        };
        PrintWarnings(path, problems);
        if (!problems.IsValid)
        {
            Print(path, problems, Console.Error);
            return CommandLine.Failure;
        }
        if (output is null)
            Console.Write(string.Join('\n', files.Select(f => f.Key == "" ? f.Value : $"# {f.Key}\n{f.Value}")));
        else if (Path.GetFullPath(output) == Path.GetFullPath(path))
            throw new IOException($"--output would overwrite {path}. Choose another name.");
        else if (target == "systemd")
            SystemdDropIns.Save(files, output);
        else if (Directory.Exists(output))
            throw new IOException($"{output} is a folder. For {target}, --output needs a file name.");
        else
        {
            Rendering.EnsureReplaceable(output);
            File.WriteAllText(output, files[""]);
        }
        return CommandLine.Success;
    }

    static Deployment? Load(string path, Problems problems, string? target = null)
    {
        if (!File.Exists(path))
            throw new IOException(
                $"There is no file {path}. Name a deployment file, or copy one from deploy/examples."
            );
        if (
            DeploymentFile.Load(path, problems) is not { } root
            || new DeploymentReader(problems).Read(root) is not { } deployment
        )
            return null;
        RoleChecks.Run(deployment, problems);
        CapacityChecks.Run(deployment, problems);
        SettingChecks.Run(deployment, problems);
        var isForHelm = target is null ? deployment.IsCluster : target == "helm";
        ConsistencyChecks.Run(deployment, defaultAuthMode: isForHelm ? "Keys" : "None", problems);
        if (isForHelm)
            SettingChecks.CheckAnonymousPods(deployment, problems);
        return deployment;
    }

    static void Print(string path, Problems problems, TextWriter writer)
    {
        foreach (var problem in problems.Errors)
            writer.WriteLine($"{path}:{problem.Line}: {problem.Message}");
    }

    static void PrintWarnings(string path, Problems problems)
    {
        foreach (var warning in problems.Warnings)
            Console.Error.WriteLine($"{path}:{warning.Line}: warning: {warning.Message}");
    }

    static string Summarize(Deployment deployment)
    {
        var processes = deployment.Services.Sum(s => s.Replicas);
        return $"{processes} {(processes == 1 ? "process" : "processes")} with {string.Join(", ", deployment.Servers.Select(s => s.Name))}; "
            + $"{Resources.Format(CapacityChecks.SumMemory(deployment))} of memory; up to {CapacityChecks.SumConnections(deployment)} PostgreSQL connections.";
    }

    static JsonObject ToJson(string path, Deployment? deployment, Problems problems) =>
        new()
        {
            ["file"] = path,
            ["valid"] = problems.IsValid,
            ["memory_mib"] = deployment is null ? null : CapacityChecks.SumMemory(deployment),
            ["connections"] = deployment is null ? null : CapacityChecks.SumConnections(deployment),
            ["problems"] = ToJson(problems.Errors),
            ["warnings"] = ToJson(problems.Warnings),
        };

    static JsonArray ToJson(IEnumerable<FileProblem> problems) =>
        new([
            .. problems.Select(p => new JsonObject
            {
                ["line"] = p.Line,
                ["code"] = p.Code,
                ["message"] = p.Message,
            }),
        ]);
}
