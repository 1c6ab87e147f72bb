using Pipeline.Cli.Deploy.Checks;
using static Pipeline.Cli.Deploy.Targets.Rendering;

namespace Pipeline.Cli.Deploy.Targets;

/// <summary>Writes values for the chart in deploy/helm/pipeline.</summary>
static class HelmValues
{
    const string DefaultSecret = "pipeline";
    const int PodPort = 8080;

    public static string Render(Deployment deployment, Problems problems)
    {
        Check(deployment, problems);
        if (deployment is not { MainIngest: { } ingest, MainProcessors: { } processors })
            return "";
        string Secret(string name) => Quote(deployment.Find(name) is { } server ? server.Secret ?? DefaultSecret : "");
        var kafka = deployment.Find(Server.Kafka);
        var others = deployment.Services.Where(s => s != ingest && s != processors).ToList();
        var analysis = others.Find(s => s.Name == "analysis");
        var extras = others.Where(s => s != analysis).ToList();
        List<string> lines =
        [
            Header,
            "# The Secrets hold the keys postgres, rabbitmq and influx (docs/install/kubernetes.md).",
            $"kafka: {{ bootstrapServers: {Quote(kafka?.Address ?? "")}, existingSecret: {Quote(kafka?.Secret ?? "")} }}",
            $"postgres: {{ existingSecret: {Secret(Server.Postgres)} }}",
            $"rabbitmq: {{ existingSecret: {Secret(Server.RabbitMq)} }}",
            $"influx: {{ url: {Quote(deployment.Find(Server.Influx)?.Address ?? "")}, existingSecret: {Secret(Server.Influx)} }}",
            "settings:",
            $"  {PartitionsVariable}: \"{deployment.Partitions}\"",
            .. deployment
                .Services.SelectMany(s => s.Settings)
                .Where(s => s.IsShared)
                .Distinct()
                .Select(s => $"  {s.VariableName}: {Quote(s.Value)}"),
            "ingest:",
            .. RenderWorkload(deployment, ingest),
            "processors:",
            .. RenderWorkload(deployment, processors),
            "analysis:",
            $"  enabled: {(analysis is null ? "false" : "true")}",
            .. analysis is null ? [] : RenderWorkload(deployment, analysis),
        ];
        if (extras.Count > 0)
            lines.Add("extraProcessors:");
        foreach (var extra in extras)
            lines.AddRange([
                $"  {Quote(extra.Name)}:",
                .. RenderWorkload(deployment, extra).Select(line => $"  {line}"),
            ]);
        return string.Join('\n', lines) + "\n";
    }

    static void Check(Deployment deployment, Problems problems)
    {
        RejectHostAll(deployment, "The chart", problems);
        foreach (var service in deployment.Services)
            if (service.Host == HostKind.Ingest && service != deployment.MainIngest)
                problems.AddUnsupported(
                    service.Lines.Start,
                    $"The chart has one Ingest service. Remove {service.Name}, and raise the other one's replicas."
                );
            else if (service is { Host: HostKind.Processors, Name: "ingest" })
                problems.AddUnsupported(
                    service.Lines.Start,
                    "The chart uses the name ingest for Ingest. Rename this service."
                );
            else if (service is { Host: HostKind.Processors, Port: not (null or PodPort) })
                problems.AddUnsupported(
                    service.Lines["port"],
                    $"In the chart, processors always use port {PodPort}. Remove port."
                );
        foreach (
            var service in deployment.Services.Where(s => s.RunsProcessors && s.Find("Pipeline:Auth:Mode") is null)
        )
            if (
                service.Settings.FirstOrDefault(s =>
                    s.IsInSection("Pipeline:Kafka:EventTopics") || s.IsInSection("Pipeline:Kafka:RequestTopics")
                ) is
                { } topic
            )
                problems.AddUnsupported(
                    topic.Line,
                    "The chart turns on API keys by default, which changes the rules for topics. Add the setting Pipeline:Auth:Mode, with Keys or None."
                );
        foreach (
            var setting in deployment
                .Services.SelectMany(s => s.Settings)
                .Where(s => ServerSecrets.Any(x => s.VariableName == $"{x.Setting}_FILE"))
        )
            problems.AddUnsupported(
                setting.Line,
                $"The chart sets {setting.Name} itself. Remove it, and use secret of the server."
            );
        foreach (var server in deployment.Servers.Where(s => s.Name is Server.Kafka or Server.Influx))
            if (server.Address is null || PortPlan.GetLoopbackPorts(server).Any())
                problems.AddUnsupported(
                    server.Lines["address"],
                    $"The chart doesn't install {server.Name}. Set address to where the pods can reach it."
                );
    }

    static IEnumerable<string> RenderWorkload(Deployment deployment, Service service)
    {
        yield return $"  replicas: {service.Replicas}";
        if (service.RunsProcessors)
            yield return $"  roles: [{string.Join(", ", service.Roles)}]";
        else if (service.Port is { } port)
            yield return $"  port: {port}";
        List<string> amounts = [];
        if (service.Resources.Cpu is { } cores)
            amounts.Add($"cpu: {cores * 1000:0}m");
        if (CapacityChecks.GetMemoryLimit(service) is { } memory)
            amounts.Add($"memory: {Resources.Format(memory)}");
        if (amounts.Count > 0)
        {
            yield return "  resources:";
            yield return $"    requests: {{ {string.Join(", ", amounts)} }}";
            yield return $"    limits: {{ {string.Join(", ", amounts)} }}";
        }
        var variables = service.Settings.Where(s => !s.IsShared).Select(s => (s.VariableName, s.Value)).ToList();
        if (CapacityChecks.GetPythonWorkerLimit(deployment, service) is { } workers)
            variables.Add((WorkersVariable, $"{workers}"));
        if (variables.Count > 0)
            yield return "  settings:";
        foreach (var (name, value) in variables)
            yield return $"    {name}: {Quote(value)}";
    }
}
