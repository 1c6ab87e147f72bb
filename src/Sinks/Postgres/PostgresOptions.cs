using System.ComponentModel.DataAnnotations;
using Pipeline.Contracts.Tls;

namespace Pipeline.Sinks.Postgres;

/// <summary>The PostgreSQL connection settings. Section <c>Pipeline:Postgres</c>.</summary>
sealed class PostgresOptions : IValidatableObject
{
    public const string Section = "Pipeline:Postgres";
    public const string ReplicaSetting = $"{Section}:{nameof(ReplicaConnectionString)}";
    const string GssModeKeyword = "GSS Encryption Mode",
        MaxPoolSizeKeyword = "Maximum Pool Size",
        IdleLifetimeKeyword = "Connection Idle Lifetime",
        PruningIntervalKeyword = "Connection Pruning Interval";

    /// <summary>
    /// More connections would only compete for the server's cores, and use up connection slots that other hosts need.
    /// </summary>
    const int DefaultMaxPoolSize = 20;

    /// <summary>How long a connection may be idle before it is closed, and how often the pool checks.</summary>
    const int IdleLifetimeSeconds = 30,
        PruningIntervalSeconds = 5;

    /// <summary>
    /// A libpq URI such as <c>postgres://user:password@host:port/database?sslmode=verify-full</c>, or an Npgsql
    /// connection string. Required. Its values override Pipeline's defaults and other settings. Kerberos (GSSAPI)
    /// encryption is used only if the connection string or <c>PGGSSENCMODE</c> requests it. By default a pool has at
    /// most 20 connections (<c>Maximum Pool Size</c>) and closes idle ones after 30 s (<c>Connection Idle
    /// Lifetime</c>). A host's main pool keeps up to 6 (<c>Minimum Pool Size</c>).
    /// </summary>
    [Required]
    public string ConnectionString { get; set; } = "";

    /// <summary>
    /// One streaming standby of the same database, in the format of <see cref="ConnectionString"/>. Ingest reads
    /// statistics from it while it is at most 1 s behind, and otherwise from the primary. The processors don't use it.
    /// Default: none.
    /// </summary>
    public string ReplicaConnectionString { get; set; } = "";

    /// <summary>How long a connection attempt may take. Default 5 s.</summary>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>How long one statement may take before it counts as failed. Default 30 s.</summary>
    public TimeSpan CommandTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The memory in which Ingest, and a process that runs analyses, keeps the columns that queries of events have read.
    /// A million events need about 10 MiB for each number field, and 2 MiB for each text with few values. Default 96.
    /// </summary>
    [Range(1, 1_000_000)]
    public int BlockCacheMiB { get; set; } = 96;

    /// <summary>Whether the host updates the schema at startup. If false, run <c>--migrate</c>. Default true.</summary>
    public bool MigrateAtStart { get; set; } = true;

    /// <summary>Parses the connection string, and adds defaults for keepalives and timeouts.</summary>
    /// <exception cref="ArgumentException">The connection string is invalid.</exception>
    /// <exception cref="FormatException">A port isn't a number.</exception>
    public NpgsqlConnectionStringBuilder Build(string applicationName) => Build(ConnectionString, applicationName);

    /// <inheritdoc cref="Build(string)"/>
    public NpgsqlConnectionStringBuilder BuildReplica(string applicationName)
    {
        var builder = Build(ReplicaConnectionString, applicationName);
        // A request checks the WAL position on one connection and reads on others, so all must reach the same server.
        if (builder.Host!.Contains(',', StringComparison.Ordinal))
            throw new ArgumentException("it has several hosts. Give each Ingest exactly one replica");
        builder.TargetSessionAttributes = null;
        return builder;
    }

    NpgsqlConnectionStringBuilder Build(string text, string applicationName)
    {
        var builder = ConnectionUri.IsUri(text) ? ConnectionUri.Parse(text) : ParseKeywords(text);
        if (string.IsNullOrEmpty(builder.Host))
            throw new ArgumentException("it has no host");
        // Connection errors quote these three values, so they must not contain the password.
        if (
            $"{builder.Host} {builder.Username} {builder.Database}".Contains(
                "password=",
                StringComparison.OrdinalIgnoreCase
            )
        )
            throw new ArgumentException(
                "the password is part of another value. Separate keywords with semicolons, and start a URI's parameters with ?"
            );
        void SetDefault(string keyword, object value)
        {
            if (!builder.ShouldSerialize(keyword))
                builder[keyword] = value;
        }
        SetDefault("Application Name", applicationName);
        // Rounded up, because 0 means no timeout.
        SetDefault("Timeout", (int)Math.Ceiling(ConnectTimeout.TotalSeconds));
        SetDefault("Command Timeout", (int)Math.Ceiling(CommandTimeout.TotalSeconds));
        SetDefault("TCP Keepalive Time", 5);
        SetDefault("TCP Keepalive Interval", 1);
        SetDefault("Max Auto Prepare", 40);
        SetDefault("Auto Prepare Min Usages", 2);
        SetDefault("Include Error Detail", false);
        // With several hosts, connect to the one that accepts writes. Npgsql rejects this setting for a single host.
        if (builder.Host.Contains(',', StringComparison.Ordinal))
            SetDefault("Target Session Attributes", "read-write");
        else if (builder.TargetSessionAttributes is "read-write" or "primary" or "prefer-primary")
            builder.TargetSessionAttributes = null;
        SetPoolDefaults(builder);
        // Disable Kerberos encryption by default. Npgsql 10 tries it first, and if the server disconnects, the retry
        // leaves a socket open until garbage collection. Each attempt during an outage would leak a file descriptor.
        if (
            !builder.ShouldSerialize(GssModeKeyword)
            && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("PGGSSENCMODE"))
        )
            builder.GssEncryptionMode = GssEncryptionMode.Disable;
        return builder;
    }

    static NpgsqlConnectionStringBuilder ParseKeywords(string text)
    {
        try
        {
            return new NpgsqlConnectionStringBuilder(text);
        }
        catch (KeyNotFoundException)
        {
            // Npgsql 10 throws this for an unknown keyword without a value.
            throw new ArgumentException("it contains an unknown keyword");
        }
        catch (ArgumentException e) when (e.ParamName?.All(c => char.IsAsciiLetter(c) || c is ' ' or '_') == false)
        {
            // Replace Npgsql's error, which quotes all text before an equals sign, such as a URI with its password.
            throw new ArgumentException(
                "it must start with postgres://, or be Keyword=value pairs with quotes around a value that has a semicolon"
            );
        }
    }

    /// <summary>
    /// Sets pool defaults that are compatible with the explicit settings. Npgsql rejects a minimum size above the
    /// maximum, and a pruning interval that is longer than the idle lifetime.
    /// </summary>
    static void SetPoolDefaults(NpgsqlConnectionStringBuilder builder)
    {
        if (!builder.ShouldSerialize(MaxPoolSizeKeyword))
            builder.MaxPoolSize = Math.Max(DefaultMaxPoolSize, builder.MinPoolSize);
        var hasPruningInterval = builder.ShouldSerialize(PruningIntervalKeyword);
        if (!builder.ShouldSerialize(IdleLifetimeKeyword))
            builder.ConnectionIdleLifetime = hasPruningInterval
                ? Math.Max(IdleLifetimeSeconds, builder.ConnectionPruningInterval)
                : IdleLifetimeSeconds;
        if (!hasPruningInterval)
            builder.ConnectionPruningInterval = Math.Clamp(builder.ConnectionIdleLifetime, 1, PruningIntervalSeconds);
    }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Check(nameof(ConnectionString), Build) is { } error)
            yield return error;
        if (
            !string.IsNullOrWhiteSpace(ReplicaConnectionString)
            && Check(nameof(ReplicaConnectionString), BuildReplica) is { } replicaError
        )
            yield return replicaError;
    }

    static ValidationResult? Check(string setting, Func<string, NpgsqlConnectionStringBuilder> build)
    {
        try
        {
            var settings = build("");
            if (settings is { RootCertificate: { } caPath, SslMode: >= SslMode.VerifyCA })
                Authorities.Read(caPath, "its root certificate");
            // Create a data source without connecting, which detects settings that conflict with each other.
            using var _ = NpgsqlDataSource.Create(settings);
            return null;
        }
        catch (Exception e)
            when (e is ArgumentException or FormatException or InvalidOperationException or NotSupportedException)
        {
            return new ValidationResult($"{setting} is not valid: {e.Message}", [setting]);
        }
    }
}
