using Microsoft.Extensions.Configuration;
using Npgsql;
using Pipeline.Analysis;
using Pipeline.Analysis.Python;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Lifetime;
using Pipeline.Hosting.Settings;
using Pipeline.Operations.Audit;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Cli.Hosts;

/// <summary>Reads the hosts' settings, for commands that work without a running host.</summary>
/// <param name="settingArgs">The command-line arguments that specify settings.</param>
sealed class HostSettings(string[] settingArgs)
{
    const string Prefix = $"--{PipelineConfiguration.Root}:";

    /// <summary>Prevents repeated warnings if a command reads its settings in several steps.</summary>
    readonly HashSet<string> _printedWarnings = [];

    /// <summary>
    /// Separates settings from the other arguments. Like the hosts, it accepts <c>--Pipeline:Name=value</c> and
    /// <c>--Pipeline:Name value</c>.
    /// </summary>
    public static (string[] Others, HostSettings Settings) Extract(string[] args)
    {
        var (others, settings) = (new List<string>(), new List<string>());
        for (var i = 0; i < args.Length; i++)
        {
            var isSetting = args[i].StartsWith(Prefix, StringComparison.OrdinalIgnoreCase);
            (isSetting ? settings : others).Add(args[i]);
            if (isSetting && !args[i].Contains('=', StringComparison.Ordinal) && i + 1 < args.Length)
                settings.Add(args[++i]);
        }
        return ([.. others], new HostSettings([.. settings]));
    }

    /// <returns>Null, after printing the errors, if the settings are invalid.</returns>
    (PostgresOptions Postgres, AuditKeys Keys, DeadLetterCipher Cipher)? ReadDatabaseSettings()
    {
        var builder = SettingSources.NewBuilder(settingArgs);
        builder.Services.AddArea<PostgresOptions>(PostgresOptions.Section);
        builder.Services.AddArea<AuditOptions>(AuditOptions.Section);
        builder.Services.AddArea<DeadLetterKeyOptions>(DeadLetterKeyOptions.Section);
        using var services = BuildValidated(builder);
        return services is null
            ? null
            : (
                services.GetRequiredService<PostgresOptions>(),
                new AuditKeys(services.GetRequiredService<AuditOptions>()),
                new DeadLetterCipher(services.GetRequiredService<DeadLetterKeyOptions>())
            );
    }

    /// <summary>Reads one setting, and ignores errors in all others.</summary>
    /// <exception cref="IOException">The setting's file can't be read.</exception>
    public string? ReadSetting(string name)
    {
        var configuration = SettingSources.NewBuilder(settingArgs).Configuration;
        var error = SecretFiles.GetErrors(configuration.GetSection(name + "_FILE")).FirstOrDefault();
        return error is null ? configuration[name] : throw new IOException(error);
    }

    /// <param name="influx">Null if InfluxDB is not configured.</param>
    /// <returns>False, after printing the errors, if the settings are invalid.</returns>
    public bool TryReadInflux(out InfluxOptions? influx)
    {
        var builder = SettingSources.NewBuilder(settingArgs);
        influx = null;
        if (!builder.Configuration.IsConfigured(InfluxOptions.Section))
            return true;
        builder.Services.AddArea<InfluxOptions>(InfluxOptions.Section);
        using var services = BuildValidated(builder);
        influx = services?.GetRequiredService<InfluxOptions>();
        return influx is not null;
    }

    /// <returns>Null, after printing the errors, if the analysis settings are invalid.</returns>
    public PythonOptions? ReadPython()
    {
        var builder = SettingSources.NewBuilder(settingArgs);
        builder.Services.AddAnalysisSettings();
        using var services = builder.Services.BuildServiceProvider();
        var options = new AnalysisSettings();
        services.GetRequiredService<SettingsSection>().Bind(builder.Configuration, options);
        // PythonCheck reports folder errors itself, with a fix. Errors in other sections are only warnings, because
        // they don't affect Python. For example, a secret's file may be visible only to the service.
        var errors = PipelineConfiguration
            .Errors(services, builder.Configuration)
            .Where(e =>
                !IsAbout(e, $"{nameof(options.PythonFolder)}:") && !IsAbout(e, $"{nameof(options.PythonAlgorithms)}:")
            )
            .ToLookup(e => IsAbout(e, ""));
        var report = new SettingsReport(
            [.. PipelineConfiguration.Warnings(services, builder.Configuration), .. errors[false]],
            [.. errors[true]]
        );
        return report.Print(validateOnly: false) is null ? options : null;

        static bool IsAbout(string error, string key) =>
            error.StartsWith($"{AnalysisSettings.Section}:{key}", StringComparison.OrdinalIgnoreCase);
    }

    /// <returns>Null, after printing the errors, if the settings are invalid.</returns>
    ServiceProvider? BuildValidated(WebApplicationBuilder builder)
    {
        var services = builder.Services.BuildServiceProvider();
        var report = new SettingsReport(
            [.. PipelineConfiguration.Warnings(services, builder.Configuration).Where(_printedWarnings.Add)],
            PipelineConfiguration.Errors(services, builder.Configuration)
        );
        if (report.Print(validateOnly: false) is null)
            return services;
        services.Dispose();
        return null;
    }

    /// <summary>Runs a command against the hosts' database. <see cref="CommandErrors"/> reports failures.</summary>
    public async Task<int> WithDatabaseAsync(string application, Func<HostDatabase, Task<int>> run)
    {
        if (ReadDatabaseSettings() is not var (options, keys, cipher))
            return CommandLine.UsageError;
        var settings = options.Build(application);
        (settings.Pooling, settings.CommandTimeout) = (false, 0);
        // Override any configured name, so that this command's sessions and locks aren't attributed to a host.
        settings.ApplicationName = application;
        await using var database = SessionSettings.CreateDataSource(settings);
        return await run(new HostDatabase(database, settings, keys, cipher));
    }
}
