using System.Text.RegularExpressions;

namespace Pipeline.Sinks.Postgres;

/// <summary>
/// Gives every session the settings that Pipeline's SQL relies on, whatever the defaults of the server, database and
/// role are. They are set with statements, because PgBouncer rejects most startup options.
/// </summary>
static class SessionSettings
{
    /// <summary>
    /// The settings that can't be overridden. <c>default_tablespace</c> is cleared if it names the database's default
    /// tablespace, because PostgreSQL rejects that value for partitioned tables.
    /// </summary>
    const string RequiredSql = """
        SET DateStyle = 'ISO, MDY'; SET TimeZone = 'UTC'; SET IntervalStyle = postgres; SET extra_float_digits = 1;
        SET bytea_output = hex; SET standard_conforming_strings = on; SET array_nulls = on;
        SET transform_null_equals = off; SET quote_all_identifiers = off; SET exit_on_error = off;
        SET default_transaction_isolation = 'read committed';
        SELECT set_config('default_tablespace', '', false) WHERE current_setting('default_tablespace') = (
            SELECT spcname FROM pg_tablespace WHERE oid = (
                SELECT dattablespace FROM pg_database WHERE datname = current_database()))
        """;

    /// <summary>
    /// The settings that connection options can override. Pipeline has its own deadlines. The server's timeouts are
    /// off, because they would cancel every long migration or erasure, and end idle sessions that hold partitions and
    /// locks.
    /// </summary>
    static readonly (string Name, string Sql)[] Overridable =
    [
        Disable("statement_timeout"),
        Disable("lock_timeout"),
        Disable("idle_in_transaction_session_timeout"),
        SetIf("idle_session_timeout", "<> '0'", "0"),
        SetIf("transaction_timeout", "<> '0'", "0"),
        // Rows must be durable before their offsets are committed to Kafka. Unlike "on", "local" ignores standbys.
        SetIf("synchronous_commit", "= 'off'", "local"),
        // PostgreSQL would spend longer compiling the statements of a large report than running them.
        Disable("jit"),
    ];

    /// <summary>
    /// Creates a data source that doesn't reset pooled connections, because a reset would undo these settings. Work
    /// that keeps other session state must use <see cref="WorkSessions"/>.
    /// </summary>
    /// <param name="isStandby">
    /// Disables Npgsql's query for custom types. That query runs before these settings apply, so a standby rejects it
    /// if the default isolation level is serializable.
    /// </param>
    public static NpgsqlDataSource CreateDataSource(NpgsqlConnectionStringBuilder settings, bool isStandby = false)
    {
        var sql = $"SET transaction_isolation = 'read committed'; {BuildSql(settings)}";
        var builder = new NpgsqlDataSourceBuilder(settings.ConnectionString);
        builder.ConnectionStringBuilder.NoResetOnClose = true;
        if (isStandby)
            builder.ConfigureTypeLoading(types => types.EnableTypeLoading(false));
        return builder
            .UsePhysicalConnectionInitializer(
                _ => throw new NotSupportedException("Open connections asynchronously."),
                connection =>
                    new NpgsqlCommand(sql, connection) { CommandTimeout = settings.Timeout }.RunAsync(
                        CancellationToken.None
                    )
            )
            .Build();
    }

    public static string BuildSql(NpgsqlConnectionStringBuilder settings)
    {
        var userOptions = settings.Options ?? Environment.GetEnvironmentVariable("PGOPTIONS") ?? "";
        return string.Join(
            "; ",
            Overridable
                .Where(s => !Regex.IsMatch(userOptions, $@"(\b|-c){s.Name}="))
                .Select(s => s.Sql)
                .Append(RequiredSql)
        );
    }

    static (string, string) Disable(string name) => (name, $"SET {name} = 0");

    /// <summary>Builds SQL that changes a setting if the server has it and its value meets the condition.</summary>
    static (string, string) SetIf(string name, string condition, string value) =>
        (name, $"SELECT set_config('{name}', '{value}', false) WHERE current_setting('{name}', true) {condition}");
}
