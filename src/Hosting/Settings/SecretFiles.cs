using Microsoft.Extensions.Configuration.EnvironmentVariables;
using Microsoft.Extensions.Configuration.Memory;

namespace Pipeline.Hosting.Settings;

/// <summary>
/// Reads settings from files, such as Docker and Kubernetes secrets. <c>NAME_FILE</c> specifies the file that holds the
/// value of <c>NAME</c>. This keeps secrets out of the environment, which other processes can read.
/// </summary>
static class SecretFiles
{
    const string Suffix = "_FILE";

    /// <summary>The prefix that systemd's <c>LoadCredential=setting:FOLDER</c> adds to each file name.</summary>
    const string CredentialPrefix = "setting_";

    /// <summary>The settings that support <c>_FILE</c>. The OTLP exporter's headers may contain a password.</summary>
    static readonly string[] SupportedPrefixes = [$"{PipelineConfiguration.Root}:", "Kestrel:", "OTEL_EXPORTER_OTLP_"];

    /// <summary>
    /// Adds the files' values. They override environment variables, but not the command line. An unreadable file is
    /// skipped here, and reported later with the other configuration errors.
    /// </summary>
    public static void AddSecretFiles(this WebApplicationBuilder builder)
    {
        AddCredentials(builder.Configuration);
        var values = FindFileSettings(builder.Configuration)
            .Select(f => KeyValuePair.Create(f.Setting, Read(f.File).Text))
            .Where(s => s.Value is not null)
            .ToList();
        if (values.Count == 0)
            return;
        var sources = ((IConfigurationBuilder)builder.Configuration).Sources;
        var environmentIndex = sources.Index().Last(s => s.Item is EnvironmentVariablesConfigurationSource).Index;
        sources.Insert(environmentIndex + 1, new MemoryConfigurationSource { InitialData = values });
    }

    /// <summary>
    /// Adds the path of each systemd credential <c>setting_NAME</c> as <c>NAME_FILE</c>. An environment file can't
    /// specify that path, because it depends on the unit.
    /// </summary>
    static void AddCredentials(ConfigurationManager configuration)
    {
        if (configuration["CREDENTIALS_DIRECTORY"] is not { } folder || !Directory.Exists(folder))
            return;
        var files = Directory
            .GetFiles(folder, $"{CredentialPrefix}*")
            .Select(file => new KeyValuePair<string, string?>(
                Path.GetFileName(file)[CredentialPrefix.Length..].Replace("__", ":", StringComparison.Ordinal) + Suffix,
                file
            ))
            // Names that differ only in case are one setting, and the source rejects duplicates.
            .DistinctBy(file => file.Key, StringComparer.OrdinalIgnoreCase);
        configuration.Sources.Insert(0, new MemoryConfigurationSource { InitialData = [.. files] });
    }

    /// <summary>Returns an error message for each file that can't be read.</summary>
    public static IEnumerable<string> GetErrors(IConfiguration configuration) =>
        from entry in FindFileSettings(configuration)
        let error = Read(entry.File).Error
        where error is not null
        select $"{entry.Setting}{Suffix}: {error}";

    /// <summary>Returns the name without the <c>_FILE</c> suffix, if it has one.</summary>
    public static string GetSettingName(string name) => IsFileSetting(name) ? name[..^Suffix.Length] : name;

    public static bool IsFileSetting(string name) => name.EndsWith(Suffix, StringComparison.Ordinal);

    static IEnumerable<(string Setting, string File)> FindFileSettings(IConfiguration configuration) =>
        from setting in configuration.AsEnumerable()
        where IsFileSetting(setting.Key) && !string.IsNullOrEmpty(setting.Value)
        where SupportedPrefixes.Any(prefix => setting.Key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
        select (GetSettingName(setting.Key), setting.Value);

    static (string? Text, string? Error) Read(string file)
    {
        try
        {
            return (File.ReadAllText(file).TrimEnd('\r', '\n'), null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return (null, e.Message);
        }
    }
}
