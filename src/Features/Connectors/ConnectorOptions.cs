namespace Pipeline.Features.Connectors;

/// <summary>Connectors, which pull from annotation tools. Section <c>Pipeline:Connectors</c>.</summary>
sealed class ConnectorOptions : IValidatableObject
{
    public const string Section = "Pipeline:Connectors";

    /// <summary>
    /// The file with the key that encrypts the tokens of connectors, unless <c>Pipeline:Privacy:DeadLetterKeys</c> is
    /// set. Ingest creates it when it is first needed. Default <c>~/.local/share/pipeline/connector.key</c>.
    /// </summary>
    public string? KeyFile { get; set; }

    /// <summary>Connectors that are defined here instead of through the API. Default none.</summary>
    public List<ConfiguredConnector> Sources { get; set; } = [];

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var names = new HashSet<(string, string)>();
        foreach (var (index, source) in Sources.Index())
        {
            ValidationResult Invalid(string setting, string error) =>
                new($"{setting} {error}", [$"{nameof(Sources)}:{index}:{setting}"]);

            if (source.TryDefine(out var definition) is var (field, error))
                yield return Invalid(
                    field == "interval_s" ? "Interval" : char.ToUpperInvariant(field[0]) + field[1..],
                    error
                );
            else if (!names.Add((definition.Tenant, definition.Name)))
                yield return Invalid(nameof(source.Name), "must be different for each connector of a tenant.");
            if (string.IsNullOrEmpty(source.Token) == string.IsNullOrEmpty(source.TokenFile))
                yield return Invalid(nameof(source.TokenFile), "or Token must be set, but not both.");
        }
    }
}

sealed class ConfiguredConnector
{
    /// <summary>The tool: <c>label-studio</c> or <c>cvat</c>. Required.</summary>
    public string? Kind { get; set; }

    /// <summary>The connector's name, which is also the source name of its events. Default: the kind.</summary>
    public string? Name { get; set; }

    /// <summary>The tenant that gets the events. Default <c>default</c>.</summary>
    public string? Tenant { get; set; }

    /// <summary>The tool's address, as Ingest reaches it. Required.</summary>
    public string? Url { get; set; }

    /// <summary>A file that contains the tool's token. It is read before each sync, so it can be replaced.</summary>
    public string? TokenFile { get; set; }

    /// <summary>The token itself, as an alternative to TokenFile. Default none.</summary>
    public string? Token { get; set; }

    /// <summary>The numbers of the projects to pull. Default: all.</summary>
    public List<long> Projects { get; set; } = [];

    /// <summary>The short name of a CVAT organization. Default none.</summary>
    public string? Organization { get; set; }

    /// <summary>The time between polls, from 1 second to 1 day. The default depends on the tool.</summary>
    public TimeSpan? Interval { get; set; }

    /// <inheritdoc cref="ConnectorDefinition.TryCreate"/>
    public (string Field, string Error)? TryDefine(out ConnectorDefinition definition) =>
        ConnectorDefinition.TryCreate(
            string.IsNullOrWhiteSpace(Tenant) ? Topics.DefaultTenant : Tenant.Trim(),
            string.IsNullOrEmpty(Name) ? Kind ?? "" : Name,
            new ConnectorRequest
            {
                Kind = Kind,
                Url = Url,
                Projects = [.. Projects],
                Organization = Organization,
                IntervalS = (long?)Interval?.TotalSeconds,
            },
            out definition
        );
}
