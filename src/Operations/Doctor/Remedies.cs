using System.Text.RegularExpressions;

namespace Pipeline.Operations.Doctor;

/// <summary>Suggests what to do about an error from a server.</summary>
static partial class Remedies
{
    /// <param name="server">The name of the dependency in <c>/health</c>.</param>
    public static string For(string server, string error) =>
        (server, Rejection().IsMatch(error)) switch
        {
            ("influxdb", true) => "check Pipeline:Influx:Token, Org and Bucket",
            ("postgres", _) when ConnectionLimit().IsMatch(error) =>
                "raise max_connections or the CONNECTION LIMIT, or lower Maximum Pool Size in Pipeline:Postgres:ConnectionString (docs/install/postgresql.md, \"Connections\")",
            ("postgres", true) => "check the user, password and database in Pipeline:Postgres:ConnectionString",
            (Sinks.Postgres.ReadReplica.Key, _) =>
                "statistics use the primary meanwhile; check the replica and Pipeline:Postgres:ReplicaConnectionString (docs/install/postgresql.md, \"Read replica\")",
            ("rabbitmq", true) => "check the user and password in Pipeline:RabbitMq:Uri",
            _ => $"start {server}, or correct its address in the host's settings; the host recovers by itself",
        };

    /// <summary>Whether the error shows that the server is running.</summary>
    public static bool IsRejection(string error) => Rejection().IsMatch(error) || ConnectionLimit().IsMatch(error);

    /// <summary>HTTP statuses, PostgreSQL error codes and the AMQP reply of a server that is up but denies access.</summary>
    [GeneratedRegex(@"(?:^|\s)(?:40[134] |(?:28P01|28000|3D000):)|ACCESS_REFUSED|database not found")]
    private static partial Regex Rejection();

    /// <summary>The errors of PostgreSQL, Npgsql's pool and PgBouncer when no connection is left.</summary>
    [GeneratedRegex(@"\b53300\b|pool has been exhausted|no more connections allowed")]
    private static partial Regex ConnectionLimit();
}
