using System.Security.Cryptography;
using Pipeline.Features.Connectors.Tools;

namespace Pipeline.Features.Connectors;

/// <summary>
/// The connectors in this process's configuration. Their rows hold neither the token nor its path, only a hash of the
/// definition, so the database can't make Ingest read a file or send a token to another address.
/// </summary>
sealed class ConfiguredConnectors(ConnectorOptions options)
{
    public const string Missing = "not_configured",
        MissingMessage =
            "The connector came from Pipeline:Connectors:Sources, but no running Ingest has it there any more. "
            + "Add it again, or delete it with pipeline connect remove.";

    public IReadOnlyList<(ConnectorDefinition Definition, string KeyId, ConfiguredConnector Settings)> All { get; } =
    [.. options.Sources.Select(Define)];

    public bool Contains(string tenant, string name) =>
        All.Any(c => c.Definition.Tenant == tenant && c.Definition.Name == name);

    /// <exception cref="ToolException">The token is unreadable or invalid.</exception>
    public async Task<string> ReadTokenAsync(ConnectorDefinition definition, CancellationToken cancellationToken)
    {
        var keyId = KeyIdOf(definition);
        var settings = All.FirstOrDefault(c => c.KeyId == keyId).Settings
            ?? throw new ToolException(Missing, MissingMessage);
        try
        {
            var token = string.IsNullOrEmpty(settings.TokenFile)
                ? settings.Token!.Trim()
                : (await File.ReadAllTextAsync(settings.TokenFile, cancellationToken)).Trim();
            return ConnectorDefinition.CheckToken(token) is { } error
                ? throw new ToolException(TokenCipher.Unreadable, $"The configured token {error}")
                : token;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The message would repeat the path, which may be a token in the wrong setting.
            var reason = e is FileNotFoundException or DirectoryNotFoundException ? "doesn't exist" : "can't be read";
            throw new ToolException(
                TokenCipher.Unreadable,
                $"The connector's TokenFile in {ConnectorOptions.Section}:{nameof(options.Sources)} {reason}."
            );
        }
    }

    static (ConnectorDefinition, string, ConfiguredConnector) Define(ConfiguredConnector settings)
    {
        settings.TryDefine(out var definition);
        return (definition, KeyIdOf(definition), settings);
    }

    static string KeyIdOf(ConnectorDefinition d) =>
        Convert.ToHexStringLower(
            SHA256.HashData(
                JsonSerializer.SerializeToUtf8Bytes<object?[]>([
                    d.Tenant,
                    d.Name,
                    d.Kind,
                    d.Url,
                    d.Projects,
                    d.Organization,
                    d.PollInterval,
                ])
            )
        );
}
