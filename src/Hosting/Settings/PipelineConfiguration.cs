using Microsoft.Extensions.Options;
using Pipeline.Hosting.Settings;

namespace Pipeline.Hosting.Settings;

/// <summary>
/// Binds and validates the <c>Pipeline</c> configuration section for both hosts. Environment variables have the form
/// <c>Pipeline__Section__Key</c>. Unknown keys are rejected, and all errors are reported together.
/// </summary>
static class PipelineConfiguration
{
    public const string Root = "Pipeline";

    /// <summary>
    /// Binds a section to an options class, which can be injected directly, without <c>IOptions</c>. Its errors are
    /// reported at startup, together with those of all other sections.
    /// </summary>
    public static OptionsBuilder<T> AddArea<T>(this IServiceCollection services, string section)
        where T : class => services.AddAreaOnDemand<T>(section).ValidateOnStart();

    /// <summary>Like <see cref="AddArea"/>, but the settings are validated when they are first used.</summary>
    public static OptionsBuilder<T> AddAreaOnDemand<T>(this IServiceCollection services, string section)
        where T : class
    {
        var settings = new SettingsSection(section, typeof(T));
        return services
            .AddSingleton(settings)
            .AddSingleton(p => p.GetRequiredService<IOptions<T>>().Value)
            .AddSingleton<IValidateOptions<T>>(p => new SettingsValidator<T>(
                settings,
                p.GetRequiredService<IConfiguration>()
            ))
            .AddOptions<T>()
            .Configure<IConfiguration>((options, configuration) => settings.Bind(configuration, options));
    }

    /// <summary>Returns warnings for settings that have no effect or probably don't work as intended.</summary>
    internal static IReadOnlyList<string> Warnings(IServiceProvider services, IConfiguration configuration) =>
        [
            .. KnownSettings.GetWarnings(configuration),
            .. NearMisses.GetWarnings(configuration),
            .. services.GetServices<SettingsSection>().SelectMany(s => s.GetWarnings(configuration)).Distinct(),
        ];

    /// <summary>Validates all sections and returns the errors that prevent the host from starting.</summary>
    public static IReadOnlyList<string> Errors(IServiceProvider services, IConfiguration configuration)
    {
        List<string> errors = [.. KnownSettings.GetErrors(configuration), .. SecretFiles.GetErrors(configuration)];
        foreach (var section in services.GetServices<SettingsSection>())
            try
            {
                // Creating the options validates them.
                services.GetRequiredService(section.OptionsType);
            }
            catch (Exception e)
            {
                errors.AddRange(Describe(e));
            }
        return [.. errors.Distinct()];
    }

    static IEnumerable<string> Describe(Exception exception) =>
        exception switch
        {
            OptionsValidationException invalid => invalid.Failures,
            _ => [exception.InnerException?.Message is { } inner ? $"{exception.Message} {inner}" : exception.Message],
        };
}
