using Pipeline.Hosting.Lifetime;

namespace Pipeline.Hosting.Settings;

/// <summary>Sets up the configuration sources for all Pipeline programs.</summary>
static class SettingSources
{
    /// <summary>
    /// Creates a builder that reads <c>appsettings.json</c> from the program's directory, then environment variables,
    /// secret files and the command line. Later sources override earlier ones.
    /// </summary>
    public static WebApplicationBuilder NewBuilder(string[] args)
    {
        var builder = ProcessContext.Current.CreateBuilder(args);
        builder.AddSecretFiles();
        return builder;
    }
}
