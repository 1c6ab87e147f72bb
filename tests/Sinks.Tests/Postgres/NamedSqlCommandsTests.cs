using Npgsql;
using NpgsqlTypes;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Postgres;

public sealed class NamedSqlCommandsTests : IDisposable
{
    readonly NpgsqlDataSource _database = NpgsqlDataSource.Create(TestServers.PostgresSettings("postgres"));

    [Theory]
    [InlineData("SELECT @userId || @count || @userId", "ada2ada")]
    [InlineData("SELECT @count::text", "2")]
    [InlineData("SELECT (ARRAY[1, 2] @> ARRAY[@count] AND ARRAY[@count] <@ ARRAY[1, 2])::text", "true")]
    [InlineData("SELECT (ARRAY[7, 8, 9])[1:2]::text || @count", "{7,8}2")]
    [InlineData("SELECT '@count ada@example.com ' /* it's @count */ || @userId", "@count ada@example.com ada")]
    public async Task Properties_fill_parameters_by_name_and_the_rest_of_the_SQL_stays(string sql, string expected)
    {
        var command = _database.NamedCommand(sql, new { count = 2, UserId = "ada" });
        Assert.Equal(expected, await command.SingleAsync<string>(default));
    }

    [Fact]
    public async Task A_value_has_its_own_type_unless_a_pair_sets_one()
    {
        (object Value, string Type)[] cases =
        [
            ((short)1, "smallint"),
            (DateTime.UnixEpoch, "timestamp with time zone"),
            (TimeSpan.Zero, "interval"),
            (Array.Empty<byte>(), "bytea"),
            (Array.Empty<string>(), "text[]"),
            (new long?[] { 1, null }, "bigint[]"),
            (("{}", NpgsqlDbType.Json), "json"),
            (((int?)null, NpgsqlDbType.Integer), "integer"),
            (((Guid[]?)null, NpgsqlDbType.Array | NpgsqlDbType.Uuid), "uuid[]"),
        ];
        foreach (var (value, type) in cases)
        {
            var command = _database.NamedCommand("SELECT pg_typeof(@value)::text", new { value });
            Assert.Equal(type, await command.SingleAsync<string>(default));
        }
    }

    [Fact]
    public async Task PostgreSQL_infers_the_type_of_a_null()
    {
        var command = _database.NamedCommand("SELECT coalesce(@value, 7)", new { value = (string?)null });
        Assert.Equal(7, await command.SingleAsync<int>(default));
    }

    [Fact]
    public void A_name_without_a_value_is_an_error()
    {
        var error = Assert.Throws<ArgumentException>(() =>
            _database.NamedCommand("SELECT id FROM generate_series(1, 2) id WHERE id = @id", new { other = 1 })
        );
        Assert.Contains("@id", error.Message);
    }

    [Fact]
    public async Task A_prepared_statement_takes_new_values()
    {
        await using var session = await _database.OpenConnectionAsync();
        for (var value = 0; value < 2; value++)
        {
            var command = session.NamedCommand("SELECT @value", new { value });
            Assert.Equal([value], await command.PrepareAndListAsync<int>(default));
        }
    }

    [Fact]
    public async Task A_batch_can_have_both_named_and_positional_statements()
    {
        await using var batch = _database.CreateBatch();
        batch.BatchCommands.Add(NamedSqlCommands.BatchCommand("SELECT @value", new { value = 1 }));
        batch.BatchCommands.Add(SqlCommands.BatchCommand("SELECT $1", 2));
        batch.BatchCommands.Add(NamedSqlCommands.BatchCommand("SELECT @value", new { value = 3 }));
        await using var reader = await batch.ExecuteReaderAsync();
        for (var expected = 1; expected <= 3; expected++)
            Assert.Equal([expected], await reader.ToListAsync<int>(default));
    }

    public void Dispose() => _database.Dispose();
}
