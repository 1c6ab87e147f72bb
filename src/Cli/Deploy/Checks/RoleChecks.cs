using Pipeline.Processors;

namespace Pipeline.Cli.Deploy.Checks;

/// <summary>Finds roles that no service runs, servers that are missing, and consumers without a partition.</summary>
static class RoleChecks
{
    public static void Run(Deployment deployment, Problems problems)
    {
        CheckRoles(deployment, problems);
        CheckServers(deployment, problems);
        CheckPartitions(deployment, problems);
    }

    static void CheckRoles(Deployment deployment, Problems problems)
    {
        var services = deployment.Services;
        int? LineOf(string role) => services.FirstOrDefault(s => s.Roles.Contains(role))?.Lines["roles"];
        void Require(string role, int? line, string consequence)
        {
            if (line is not null && LineOf(role) is null)
                problems.Add(
                    line.Value,
                    "missing_role",
                    $"No service runs the role {role}, so {consequence}. Add it to the roles of a processors service."
                );
        }

        if (!services.Any(s => s.RunsIngest))
            problems.Add(
                deployment.Lines["services"],
                "missing_role",
                "No service runs Ingest, so there is no HTTP API. Add a service with host: ingest."
            );
        var rolesLine = services.FirstOrDefault(s => s.RunsProcessors)?.Lines["roles"] ?? deployment.Lines["services"];
        Require(Roles.EventsPostgres, rolesLine, "no event is stored");
        Require(
            Roles.EventsInflux,
            deployment.Find(Server.Influx) is null ? null : rolesLine,
            "InfluxDB gets no events"
        );
        Require(
            Roles.Failures,
            deployment.Find(Server.RabbitMq) is null ? null : rolesLine,
            "dead letters don't reach RabbitMQ"
        );
        Require(Roles.Analysis, LineOf(Roles.Schedules), "scheduled analyses never run");
        Require(
            Roles.ResultsPostgres,
            LineOf(Roles.Analysis) ?? LineOf(Roles.Schedules),
            "the results of analysis jobs are not stored"
        );
    }

    static void CheckServers(Deployment deployment, Problems problems)
    {
        void ReportMissing(int line, string message) => problems.Add(line, "missing_dependency", message);

        string[] required = [Server.Postgres, Server.Kafka];
        foreach (var server in required.Where(s => deployment.Find(s) is null))
            ReportMissing(
                deployment.Lines["servers"],
                $"Every service needs the server {server}. Add \"{server}:\" under servers."
            );
        var absent = Server.Ports.Keys.Except(required).Where(s => deployment.Find(s) is null).ToList();
        foreach (var service in deployment.Services)
        {
            foreach (var server in absent)
            {
                var add = $"Add \"{server}:\" under servers";
                if (service.DependsOn?.Contains(server) == true)
                    ReportMissing(
                        service.Lines["depends_on"],
                        $"{service.Name} depends on {server}, which is missing. {add}, or remove it here."
                    );
                else if (service.Roles is [not Roles.Analysis and var role] && Server.GetOptionalServer(role) == server)
                    ReportMissing(
                        service.Lines["roles"],
                        $"{service.Name} has nothing to do without {server}. {add}, or remove the service."
                    );
                foreach (var setting in service.Settings.Where(s => s.IsInSection($"Pipeline:{server}")))
                    ReportMissing(
                        setting.Line,
                        $"{setting.Name} is for {server}, which is missing. {add}, or remove the setting."
                    );
            }
            foreach (
                var server in deployment
                    .Servers.Except(deployment.GetDependencies(service))
                    .Where(s => service.Uses(s.Name))
            )
                ReportMissing(
                    service.Lines["depends_on"],
                    $"{service.Name} uses {server.Name}, but doesn't depend on it. Add it to depends_on."
                );
        }
    }

    /// <summary>
    /// Finds roles with more processes than partitions. All services that run a role share one consumer group.
    /// </summary>
    static void CheckPartitions(Deployment deployment, Problems problems)
    {
        List<string> roles = [Roles.EventsPostgres, Roles.Analysis, Roles.ResultsPostgres];
        if (deployment.Find(Server.Influx) is not null)
            roles.Add(Roles.EventsInflux);
        var oversubscribed =
            from role in roles
            let services = deployment.Services.Where(s => s.Roles.Contains(role)).ToList()
            let processes = services.Sum(s => s.Replicas)
            let topics = CountTopics(deployment, role)
            where processes > deployment.Partitions * topics
            group role by (Line: services.MaxBy(s => s.Replicas)!.Lines["replicas"], processes, topics);
        foreach (var group in oversubscribed)
        {
            var (line, processes, topics) = group.Key;
            problems.Add(
                line,
                "partitions",
                $"{processes} processes run {string.Join(", ", group)}, but there are only {deployment.Partitions * topics} partitions, so some would get none. Lower replicas, or set Kafka's partitions to {(processes + topics - 1) / topics}."
            );
        }
    }

    /// <summary>Returns the number of topics that a role consumes.</summary>
    public static int CountTopics(Deployment deployment, string role)
    {
        var list = role == Roles.Analysis ? "Pipeline:Kafka:RequestTopics" : "Pipeline:Kafka:EventTopics";
        var names =
            from service in deployment.Services
            where service.Roles.Contains(role) && role != Roles.ResultsPostgres
            from setting in service.Settings
            where setting.IsInSection(list) && setting.Name.EndsWith(":Name", StringComparison.OrdinalIgnoreCase)
            select setting.Value;
        return Math.Max(1, names.Distinct().Count());
    }
}
