using Npgsql;
using Pipeline.Operations.Audit;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Cli.Hosts;

/// <summary>Gives a command direct access to the hosts' database.</summary>
/// <param name="Keys">The keys for the audit log's hash chain.</param>
/// <param name="Cipher">The cipher that decrypts dead letters.</param>
sealed record HostDatabase(
    NpgsqlDataSource Source,
    NpgsqlConnectionStringBuilder Settings,
    AuditKeys Keys,
    DeadLetterCipher Cipher
)
{
    public AuditLog Audit { get; } = new(Source, Keys);

    /// <param name="command">The command line, without options.</param>
    public static NewAuditEntry CreateAuditEntry(string command, string? file = null) =>
        new(
            IngestApi.OperatorName,
            NewAuditEntry.Command,
            command,
            file is null ? "" : QueryString.Create("file", file).ToString()
        );

    /// <summary>Marks an audit entry as successful.</summary>
    public async Task RecordSuccessAsync(long entryId, string? body = null)
    {
        try
        {
            await Audit.RecordOutcomeAsync(entryId, StatusCodes.Status200OK, body, CancellationToken.None);
        }
        catch (NpgsqlException)
        {
            // The command has already succeeded, so leave the entry without an outcome instead of failing.
        }
    }
}
