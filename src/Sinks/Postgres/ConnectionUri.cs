namespace Pipeline.Sinks.Postgres;

/// <summary>
/// Converts a libpq connection URI to Npgsql settings, because Npgsql doesn't parse URIs. The URI may also use Npgsql's
/// keywords. See "Connection URIs" and "Parameter Key Words" in the libpq documentation.
/// </summary>
static class ConnectionUri
{
    /// <summary>Maps libpq keywords to their Npgsql equivalents.</summary>
    static readonly Dictionary<string, string> NpgsqlKeywords = new(StringComparer.Ordinal)
    {
        ["dbname"] = "Database",
        ["user"] = "Username",
        ["application_name"] = "Application Name",
        ["client_encoding"] = "Client Encoding",
        ["connect_timeout"] = "Timeout",
        ["keepalives_idle"] = "TCP Keepalive Time",
        ["keepalives_interval"] = "TCP Keepalive Interval",
        ["sslmode"] = "SSL Mode",
        ["sslnegotiation"] = "SSL Negotiation",
        ["sslcert"] = "SSL Certificate",
        ["sslkey"] = "SSL Key",
        ["sslpassword"] = "SSL Password",
        ["sslrootcert"] = "Root Certificate",
        ["channel_binding"] = "Channel Binding",
        ["require_auth"] = "Require Auth",
        ["krbsrvname"] = "Kerberos Service Name",
        ["gssencmode"] = "GSS Encryption Mode",
        ["target_session_attrs"] = "Target Session Attributes",
        ["load_balance_hosts"] = "Load Balance Hosts",
    };

    /// <summary>The libpq keywords that Npgsql doesn't need. Other unsupported keywords cause an error.</summary>
    static readonly HashSet<string> IgnoredKeywords =
    [
        "fallback_application_name",
        "keepalives",
        "keepalives_count",
        "tcp_user_timeout",
        "sslcompression",
        "sslsni",
        "gsslib",
    ];

    public static bool IsUri(string text) =>
        text.StartsWith("postgres", StringComparison.Ordinal) && text.Contains("://", StringComparison.Ordinal);

    /// <exception cref="ArgumentException">A parameter is unknown or has an invalid value.</exception>
    public static NpgsqlConnectionStringBuilder Parse(string text)
    {
        var rest = text[(text.IndexOf("://", StringComparison.Ordinal) + 3)..];
        try
        {
            return ParseAfterScheme(rest);
        }
        catch (ArgumentException) when (rest.IndexOfAny(['/', '?']) is >= 0 and var end && end < rest.LastIndexOf('@'))
        {
            // Replace the original error, which may quote part of the password as a port or a parameter.
            throw new ArgumentException(
                "it has / or ? before @. In a password or a parameter, write / as %2F, ? as %3F and @ as %40"
            );
        }
    }

    static NpgsqlConnectionStringBuilder ParseAfterScheme(string rest)
    {
        var end = rest.IndexOfAny(['/', '?']);
        var (authority, pathAndQuery) = end < 0 ? (rest, "") : (rest[..end], rest[end..]);
        var queryStart = pathAndQuery.IndexOf('?', StringComparison.Ordinal);
        var database = queryStart < 0 ? pathAndQuery : pathAndQuery[..queryStart];

        var builder = new NpgsqlConnectionStringBuilder();
        var atSign = authority.LastIndexOf('@');
        var userInfo = authority[..Math.Max(atSign, 0)].Split(':', 2);
        Set(builder, "user", userInfo[0]);
        Set(builder, "password", userInfo.ElementAtOrDefault(1) ?? "");
        Set(builder, "dbname", database.TrimStart('/'));
        var servers = authority[(atSign + 1)..].Split(',').Select(SplitHostAndPort).ToList();
        // Without a host, the password is parsed as the port, so the error must not quote the port.
        if (atSign < 0 && !servers.TrueForAll(s => s.Port.All(char.IsAsciiDigit)))
            throw new ArgumentException("its port is not a number, or @ and the host are missing after the password");
        var (hosts, ports) = (servers.Select(s => s.Host).ToArray(), servers.Select(s => s.Port).ToArray());
        foreach (
            var parameter in (queryStart < 0 ? "" : pathAndQuery[(queryStart + 1)..]).Split(
                '&',
                StringSplitOptions.RemoveEmptyEntries
            )
        )
        {
            var parts = parameter.Split('=', 2);
            var (name, value) = (Uri.UnescapeDataString(parts[0]), parts.ElementAtOrDefault(1) ?? "");
            // Ignore hostaddr if there is a host name, which is resolved instead.
            if (name == "host" || (name == "hostaddr" && hosts is [""]))
                hosts = value.Split(',');
            else if (name == "port")
                ports = value.Split(',');
            else if (name != "hostaddr" && !IgnoredKeywords.Contains(name))
                Set(builder, name, value);
        }
        SetServers(builder, [.. hosts.Select(Uri.UnescapeDataString)], ports);
        SetCertificateVerification(builder);
        return builder;
    }

    /// <summary>Sets one parameter. As in libpq, an empty value is ignored.</summary>
    static void Set(NpgsqlConnectionStringBuilder builder, string name, string escaped)
    {
        var value = Uri.UnescapeDataString(escaped);
        (name, value) = (name, value) switch
        {
            ("ssl", "true") => ("sslmode", "require"),
            // Npgsql spells these values without hyphens.
            ("sslmode" or "require_auth", _) => (name, value.Replace("-", "", StringComparison.Ordinal)),
            ("load_balance_hosts", "random" or "disable") => (name, value == "random" ? "true" : "false"),
            // 0 means no timeout. Use the default instead, because every wait must have a deadline.
            ("connect_timeout", "0") => (name, ""),
            _ => (name, value),
        };
        if (value.Length > 0)
            builder[NpgsqlKeywords.GetValueOrDefault(name, name)] = value;
    }

    static (string Host, string Port) SplitHostAndPort(string server)
    {
        var colon = server.LastIndexOf(':');
        // Colons inside brackets belong to an IPv6 address.
        return colon > server.LastIndexOf(']') ? (server[..colon], server[(colon + 1)..]) : (server, "");
    }

    /// <summary>Sets the hosts and ports. A single port applies to all hosts.</summary>
    static void SetServers(NpgsqlConnectionStringBuilder builder, string[] hosts, string[] ports)
    {
        if (ports.Length > 1 && ports.Length != hosts.Length)
            throw new ArgumentException($"it lists {hosts.Length} hosts but {ports.Length} ports");
        int ParsePort(int i) =>
            ports[Math.Min(i, ports.Length - 1)] is not { Length: > 0 } port ? NpgsqlConnection.DefaultPort
            : int.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
            : throw new ArgumentException($"{port} is not a valid port");
        if (hosts.Length == 1)
            (builder.Host, builder.Port) = (hosts[0], ParsePort(0));
        else
            builder.Host = string.Join(',', hosts.Select((host, i) => $"{host}:{ParsePort(i)}"));
    }

    /// <summary>
    /// Applies libpq's rules: a root certificate turns <c>require</c> into <c>verify-ca</c>, and
    /// <c>sslrootcert=system</c> implies <c>verify-full</c>.
    /// </summary>
    static void SetCertificateVerification(NpgsqlConnectionStringBuilder builder)
    {
        if (builder.RootCertificate == "system")
            (builder.RootCertificate, builder.SslMode) = (null, SslMode.VerifyFull);
        else if (builder.RootCertificate is not null && builder.SslMode == SslMode.Require)
            builder.SslMode = SslMode.VerifyCA;
    }
}
