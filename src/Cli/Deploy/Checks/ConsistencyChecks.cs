using Pipeline.Processors;
using Pipeline.Sinks.Influx;

namespace Pipeline.Cli.Deploy.Checks;

/// <summary>Finds settings that are valid for each service, but contradict another service or a server.</summary>
static class ConsistencyChecks
{
    const string Code = "conflicting_settings";

    public static void Run(Deployment deployment, string defaultAuthMode, Problems problems)
    {
        CheckAuthMode(deployment, defaultAuthMode, problems);
        CheckKeys(deployment.Services, problems);
        CheckSharedNames(deployment.Services, problems);
        CheckTopic(deployment, "EventsTopic", "EventTopics", Topics.EfficiencyEvents, Roles.EventsPostgres, problems);
        if (deployment.Find(Server.Influx) is not null)
            CheckTopic(deployment, "EventsTopic", "EventTopics", Topics.EfficiencyEvents, Roles.EventsInflux, problems);
        CheckTopic(deployment, "RequestsTopic", "RequestTopics", Topics.AnalysisRequests, Roles.Analysis, problems);
        if (!deployment.IsCluster)
            CheckReplication(deployment, problems);
    }

    /// <param name="defaultMode">The target's default for services that don't set a mode.</param>
    static void CheckAuthMode(Deployment deployment, string defaultMode, Problems problems) =>
        RequireSame(
            deployment.Services,
            "Pipeline:Auth:Mode",
            settings => (settings.FirstOrDefault()?.Value ?? defaultMode).ToUpperInvariant(),
            "one of them serves requests without a key",
            problems
        );

    public static void CheckReplication(Deployment deployment, Problems problems)
    {
        if (deployment.Find(Server.Kafka) is not { IsExternal: false, Address: null })
            return;
        foreach (var service in deployment.Services)
            if (
                service.Find("Pipeline:Kafka:ReplicationFactor") is { } setting
                && int.TryParse(setting.Value, out var replicas)
                && replicas > 1
            )
                problems.Add(
                    setting.Line,
                    Code,
                    $"{setting.Name} is {replicas}, but a Kafka without an address is a single broker, so the topics "
                        + "can't be created. Remove the setting, or set Kafka's address to your brokers."
                );
    }

    /// <summary>Compares only whether keys are set, and their ids. Key file paths may differ by service.</summary>
    static void CheckKeys(IReadOnlyList<Service> services, Problems problems)
    {
        static string Presence(List<Setting> settings) => $"{settings.Exists(s => s.Value != "")}";
        static string Ids(List<Setting> settings) =>
            string.Join(
                '\n',
                settings.Where(s => s.Name.EndsWith(":Id", StringComparison.Ordinal)).Select(s => s.Value).Order()
            );

        RequireSame(services, "Pipeline:Audit:Key", Presence, "one of them can't sign the audit log", problems);
        RequireSame(
            services,
            "Pipeline:Privacy:DeadLetterKeys",
            Ids,
            "one can't read the other's dead letters",
            problems
        );
        RequireSame(
            services.Where(s => s.RunsIngest),
            "Pipeline:Privacy:PseudonymKey",
            Presence,
            "one of them stores real user ids",
            problems,
            mayBeIntended: true
        );
    }

    static void CheckSharedNames(IReadOnlyList<Service> services, Problems problems)
    {
        void Require(
            Func<Service, bool> usesSetting,
            string name,
            string defaultValue,
            string consequence,
            bool mayBeIntended = false
        ) =>
            RequireSame(
                services.Where(usesSetting),
                name,
                settings => settings.FirstOrDefault()?.Value ?? defaultValue,
                consequence,
                problems,
                mayBeIntended
            );

        foreach (var name in (string[])["Pipeline:Auth:JwtIssuer", "Pipeline:Auth:JwtAudience"])
            Require(
                s => s.RunsIngest || s.RunsEngine,
                name,
                "",
                "they don't accept the same tokens",
                mayBeIntended: true
            );
        Require(
            s => s.Roles.Contains(Roles.Analysis) || s.Roles.Contains(Roles.ResultsPostgres),
            "Pipeline:Kafka:ResultsTopic",
            Topics.AnalysisResults,
            "the results of analysis jobs are not stored"
        );
        Require(
            s => s.RunsIngest || s.Roles.Contains(Roles.EventsInflux) || s.Roles.Contains(Roles.Schedules),
            "Pipeline:Influx:Bucket",
            new InfluxOptions().Bucket,
            "they don't see the same points"
        );
    }

    /// <param name="valueOf">Computes the value to compare, given a service's settings with this name prefix.</param>
    static void RequireSame(
        IEnumerable<Service> services,
        string name,
        Func<List<Setting>, string> valueOf,
        string consequence,
        Problems problems,
        bool mayBeIntended = false
    )
    {
        List<Setting> FindSettings(Service service) =>
            [.. service.Settings.Where(s => s.Name.StartsWith(name, StringComparison.OrdinalIgnoreCase))];

        var conflicts =
            from service in services
            from own in FindSettings(service).Where(s => !s.IsShared).Take(1)
            from other in services
            where valueOf(FindSettings(service)) != valueOf(FindSettings(other))
            select (own.Line, One: service.Name, Other: other.Name);
        Action<int, string, string> report = mayBeIntended ? problems.Warn : problems.Add;
        foreach (var (line, one, other) in conflicts.Take(1))
            report(
                line,
                Code,
                $"{name} differs between {one} and {other}, so {consequence}. Set it once, in the top-level settings."
            );
    }

    /// <summary>Checks that a service with the role consumes the topic that Ingest writes to.</summary>
    static void CheckTopic(
        Deployment deployment,
        string topicSetting,
        string listSetting,
        string defaultTopic,
        string role,
        Problems problems
    )
    {
        (topicSetting, listSetting) = ($"Pipeline:Kafka:{topicSetting}", $"Pipeline:Kafka:{listSetting}");
        var consumers = deployment
            .Services.Where(s => s.Roles.Contains(role))
            .Select(service =>
                service
                    .Settings.Where(s =>
                        s.IsInSection(listSetting) && s.Name.EndsWith(":Name", StringComparison.Ordinal)
                    )
                    .ToList()
            )
            .ToList();
        var consumed = consumers.SelectMany(names => names.Select(s => s.Value).DefaultIfEmpty(defaultTopic)).ToList();
        foreach (var ingest in deployment.Services.Where(s => s.RunsIngest && consumers.Count > 0))
        {
            var setting = ingest.Find(topicSetting);
            var topic = setting?.Value ?? defaultTopic;
            if (consumed.Contains(topic))
                continue;
            var message =
                $"{ingest.Name} writes to the topic {Problems.Quote(topic)}, but the role {role} doesn't consume it. "
                + $"Add it to {listSetting}, or change {topicSetting}.";
            // For the default topic this is only a warning, because all producers may write directly to Kafka.
            if (setting is null)
                problems.Warn(consumers[0][0].Line, Code, message);
            else
                problems.Add(setting.Line, Code, message);
        }
    }
}
