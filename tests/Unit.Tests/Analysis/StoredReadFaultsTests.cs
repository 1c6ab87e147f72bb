using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Pipeline.Analysis;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Unit.Tests.Analysis;

public sealed class StoredReadFaultsTests
{
    [Theory]
    [InlineData("57014", true, "timeout")]
    [InlineData("53400", true, "too_large")]
    [InlineData("42883", true, "algorithm_failed")]
    [InlineData("42883", false, "unavailable")]
    [InlineData("57P01", true, "unavailable")]
    public async Task A_failed_query_gets_the_code_of_its_cause_without_the_servers_message(
        string sqlState,
        bool isSchemaReady,
        string code
    )
    {
        await using var unused = NpgsqlDataSource.Create("Host=127.0.0.1;Port=1");
        var faults = new StoredReadFaults(
            new(unused, isSchemaReady ? SchemaReady.Completed : new SchemaReady(), TimeProvider.System),
            NullLogger<StoredReadFaults>.Instance
        );

        var fault = await faults.ReportAsync(
            new PostgresException("private", "ERROR", "ERROR", sqlState),
            "events",
            "/input",
            default
        );

        Assert.Equal(code, fault.Code);
        Assert.DoesNotContain("private", fault.Message);
    }
}
