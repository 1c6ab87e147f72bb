using System.Text.RegularExpressions;
using Pipeline.Hosting.Settings;
using Pipeline.Hosting.Yaml;

namespace Pipeline.Cli.Deploy.Reading;

/// <summary>Flattens a <c>settings</c> mapping, and rejects unknown names and secrets.</summary>
static partial class SettingsReader
{
    public const string KafkaClient = "Pipeline:Kafka:Client";

    const int MaxNameLength = 200;

    /// <summary>
    /// Settings that are generated from the file's fields. They can't be set directly, because the deployment checks
    /// read only the fields.
    /// </summary>
    static readonly (string Setting, string Field)[] DerivedSettings =
    [
        ("Pipeline:Processors:Roles", "roles of the service"),
        ("Pipeline:Analysis:Engines", "the role analysis or engine"),
        ("Pipeline:Kafka:Partitions", "partitions of the server kafka"),
        ("Pipeline:Kafka:BootstrapServers", "address of the server kafka"),
        ("Pipeline:Influx:Url", "address of the server influx"),
        .. (
            (string[])
                [
                    "urls",
                    "ASPNETCORE_URLS",
                    "ASPNETCORE_HTTP_PORTS",
                    "Kestrel:Endpoints",
                    "INGEST_PORT",
                    "PROCESSORS_PORT",
                ]
        ).Select(s => (s, "port of the service")),
    ];

    public static List<Setting> Read(Node node, bool isShared, Problems problems)
    {
        if (node is { Fields: null, IsEmpty: false })
            problems.Add(
                node.Line,
                "invalid_value",
                "settings is not a mapping. Write lines such as Pipeline:Retention:Rows: 400d."
            );
        List<Setting> settings = [];
        foreach (var (rawName, value) in (node.Fields ?? []).SelectMany(f => Flatten(f.Key, f.Value)))
        {
            var setting = new Setting(Normalize(rawName), value.Text ?? "", value.Line, isShared);
            if (settings.Find(s => s.HasName(setting.Name)) is { } first)
                problems.Add(
                    value.Line,
                    "duplicate",
                    $"{setting.Name} is already set on line {first.Line}. Remove one of them."
                );
            else if (IsValid(setting, value, problems))
                settings.Add(setting);
        }
        return settings;
    }

    static IEnumerable<(string Name, Node Value)> Flatten(string name, Node node) =>
        name.Length > MaxNameLength
            ? [(name, node)]
            : node.Fields?.SelectMany(f => Flatten($"{name}:{f.Key}", f.Value))
                ?? node.Items?.SelectMany((item, index) => Flatten($"{name}:{index}", item))
                ?? [(name, node)];

    /// <summary>
    /// Converts a setting's name to its documented spelling, because an environment variable overrides a default only
    /// if the case matches.
    /// </summary>
    static string Normalize(string rawName)
    {
        var parts = rawName.Replace("__", ":", StringComparison.Ordinal).Split(':');
        var known = Array.Find(KnownSettings.All, k =>
            k.Length == parts.Length
            && k.Zip(parts).All(p => p.First == "*" || p.First.Equals(p.Second, StringComparison.OrdinalIgnoreCase))
        );
        var name = string.Join(':', known?.Zip(parts, (k, part) => k == "*" ? part : k) ?? parts);
        // systemd doesn't allow dots in variable names. The hosts convert the underscores back for librdkafka.
        return name.StartsWith(KafkaClient, StringComparison.Ordinal) ? name.Replace('.', '_') : name;
    }

    static bool IsValid(Setting setting, Node value, Problems problems)
    {
        var (name, line) = (setting.Name, setting.Line);
        if (name.Length > MaxNameLength || !ValidName().IsMatch(name))
            problems.Add(
                line,
                "unknown_setting",
                $"{Problems.Quote(name.Split('=')[0])} is not a valid name. Write Name: value, with a name from docs/reference/settings.md."
            );
        else if (FindNameError(name) is { } error)
            problems.Add(
                line,
                "unknown_setting",
                error.EndsWith('?') ? error : $"{error} Remove it, or see docs/reference/settings.md."
            );
        else if (Array.Find(DerivedSettings, d => setting.IsInSection(d.Setting)).Field is { } field)
            problems.Add(line, "invalid_setting", $"{name} is derived from this file. Remove it, and use {field}.");
        else if (SecretName().IsMatch(name) || UrlWithPassword().IsMatch(setting.Value))
            problems.AddSecretError(line, name);
        else if (value.IsEmpty)
            problems.Add(line, "invalid_setting", $"{name} has no value. Remove it, or write \"\" for an empty one.");
        else if (setting.Value.Any(c => char.IsControl(c) && c is not ('\n' or '\t')))
            problems.Add(
                line,
                "invalid_setting",
                $"{name} contains a control character. Use single quotes around a value with backslashes."
            );
        else
            return true;
        return false;
    }

    static string? FindNameError(string name)
    {
        if (name.StartsWith($"{PipelineConfiguration.Root}:", StringComparison.OrdinalIgnoreCase))
            return KnownSettings
                .GetErrors(new ConfigurationBuilder().AddInMemoryCollection([new(name, "any")]).Build())
                .FirstOrDefault();
        return NearMisses.SuggestSetting(name) is { } suggestion
                ? $"{name} is not a setting. Did you mean {suggestion}?"
            : AllowedExternalName().IsMatch(name) ? null
            : $"{name} is not a setting.";
    }

    [GeneratedRegex(@"^[A-Za-z][A-Za-z0-9_.-]*(:[A-Za-z0-9_.-]+)*\z")]
    private static partial Regex ValidName();

    /// <summary>Matches ASP.NET Core settings, and variables such as <c>OTEL_SERVICE_NAME</c> or <c>TZ</c>.</summary>
    [GeneratedRegex("^(Logging:|Kestrel:|AllowedHosts$|urls$|DOTNET_|(?!PIPELINE)[A-Z][A-Z0-9_]+$)")]
    private static partial Regex AllowedExternalName();

    [GeneratedRegex(
        "([:_]key|PseudonymKey|token|password|passphrase|secret|ConnectionString|RabbitMq:Uri|key_pem|oauthbearer_config|^OTEL_.*_HEADERS)$",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex SecretName();

    [GeneratedRegex(@"(^|,\s*)\w+://[^/\s:]*:[^/\s]*@")]
    private static partial Regex UrlWithPassword();
}
