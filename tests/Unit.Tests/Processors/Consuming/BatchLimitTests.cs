using Npgsql;
using Pipeline.Processors.Consuming.Batches;

namespace Pipeline.Unit.Tests.Processors.Consuming;

public sealed class BatchLimitTests
{
    [Theory]
    [InlineData(PostgresErrorCodes.QueryCanceled, 2000)]
    [InlineData("25P03", 2000)]
    [InlineData("25P04", 2000)]
    [InlineData(PostgresErrorCodes.DeadlockDetected, 5000)]
    public void A_batch_that_timed_out_is_retried_at_half_its_size(string sqlState, int expected)
    {
        var limit = new BatchLimit();
        limit.OnStarted(4000);

        limit.OnFailed(new PostgresException("", "ERROR", "ERROR", sqlState));

        Assert.Equal(expected, limit.Apply(5000));
    }
}
