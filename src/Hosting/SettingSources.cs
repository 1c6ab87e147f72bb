namespace Pipeline.Hosting;

/// <summary>Where every program of the product takes its settings from.</summary>
public static class SettingSources
{
    /// <summary>
    /// The file beside the program, wherever that is started from, then the environment, then files that it names, then the
    /// command line.
    /// </summary>
    public static WebApplicationBuilder NewBuilder(string[] args)
    {
        var builder = ProcessContext.Current.CreateBuilder(args);
        builder.AddSecretFiles();
        return builder;
    }
}
