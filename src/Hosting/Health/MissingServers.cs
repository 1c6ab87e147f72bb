namespace Pipeline.Hosting.Health;

/// <summary>
/// An optional server that isn't configured. This isn't an error, and the server isn't probed. It is listed in
/// <c>/health</c> and in the startup log.
/// </summary>
/// <param name="Name">One of the names in <see cref="Dependencies"/>.</param>
/// <param name="Setting">The setting that configures the server.</param>
/// <param name="Effect">A message that names the server, the setting and the features that are unavailable.</param>
sealed record MissingServer(string Name, string Setting, string Effect);

static class MissingServers
{
    /// <summary>
    /// Returns whether the section has any key. An incomplete section counts as configured, so that its errors are
    /// reported.
    /// </summary>
    public static bool IsConfigured(this IConfiguration configuration, string section) =>
        configuration.GetSection(section).Exists();

    /// <param name="server">The server's display name.</param>
    /// <param name="without">Full sentences that describe which features are unavailable without the server.</param>
    public static void AddMissingServer(
        this IServiceCollection services,
        string name,
        string server,
        string setting,
        string without
    )
    {
        var package = name == "rabbitmq" ? "rabbitmq-server" : name;
        var variable = setting.Replace(":", "__", StringComparison.Ordinal);
        services.AddSingleton(
            new MissingServer(
                name,
                variable,
                $"{server} is not configured: {without} To add it, install it (apt-get install {package}) and set {variable}. ./dev up sets it for you."
            )
        );
        services.AddHostedService<StartupLogger>();
    }

    sealed class StartupLogger(IEnumerable<MissingServer> servers, ILogger<MissingServer> log) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            foreach (var server in servers)
                log.ServerNotConfigured(server.Effect);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
