using System.Net.Sockets;
using Npgsql;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Postgres;

public sealed class PostgresFaultsTests
{
    [Theory]
    [InlineData("PL001", StoreFault.Fenced)]
    [InlineData("22021", StoreFault.Rejected)]
    [InlineData("22P02", StoreFault.Rejected)]
    [InlineData("23505", StoreFault.Fatal)]
    [InlineData("23514", StoreFault.Transient)]
    [InlineData("54000", StoreFault.Rejected)]
    [InlineData("42P01", StoreFault.Fatal)]
    [InlineData("42501", StoreFault.Fatal)]
    [InlineData("08006", StoreFault.Transient)]
    [InlineData("40001", StoreFault.Transient)]
    [InlineData("40P01", StoreFault.Transient)]
    [InlineData("53100", StoreFault.Transient)]
    [InlineData("53300", StoreFault.Transient)]
    [InlineData("55P03", StoreFault.Transient)]
    [InlineData("57014", StoreFault.Transient)]
    [InlineData("57P01", StoreFault.Transient)]
    [InlineData("57P03", StoreFault.Transient)]
    [InlineData("28P01", StoreFault.Transient)]
    [InlineData("3D000", StoreFault.Transient)]
    [InlineData("25P03", StoreFault.Transient)]
    internal void Each_SQLSTATE_maps_to_a_fault_kind(string state, StoreFault fault) =>
        Assert.Equal(fault, PostgresFaults.Classify(new PostgresException("message", "ERROR", "ERROR", state)));

    [Fact]
    public void An_exception_without_a_SQLSTATE_is_transient_only_if_it_is_a_network_error()
    {
        foreach (
            var exception in (Exception[])
                [new NpgsqlException("x"), new IOException("x"), new SocketException(111), new TimeoutException("x")]
        )
            Assert.Equal(StoreFault.Transient, PostgresFaults.Classify(exception));
        Assert.Equal(StoreFault.Fenced, PostgresFaults.Classify(new FencedException("x")));
        foreach (
            var exception in (Exception[])
                [
                    new InvalidOperationException("x"),
                    new NullReferenceException("x"),
                    new ArgumentException("x"),
                    new OverflowException("x"),
                ]
        )
            Assert.Equal(StoreFault.Fatal, PostgresFaults.Classify(exception));
    }

    [Fact]
    public async Task An_exhausted_pool_is_a_transient_fault_and_recovers_when_a_connection_is_returned()
    {
        await using var store = await Store.MigratedAsync();
        var settings = new PostgresOptions
        {
            ConnectionString = store.Database.Uri,
            ConnectTimeout = TimeSpan.FromSeconds(10),
        }.Build("pipeline-under-test");
        settings.MaxPoolSize = 1;
        await using var pool = NpgsqlDataSource.Create(settings);
        var cancellationToken = TestContext.Current.CancellationToken;
        await using (await pool.OpenConnectionAsync(cancellationToken))
        {
            var error = await Assert.ThrowsAnyAsync<Exception>(async () =>
                await pool.OpenConnectionAsync(cancellationToken)
            );
            Assert.Contains("pool", error.Message, StringComparison.Ordinal);
            Assert.Equal(StoreFault.Transient, PostgresFaults.Classify(error));
        }
        await using var again = await pool.OpenConnectionAsync(cancellationToken);
        Assert.Equal(System.Data.ConnectionState.Open, again.State);
    }
}
