using System.Diagnostics;
using Npgsql;

namespace Pipeline.Support;

/// <summary>
/// Polls <c>pipeline.conservation</c> continuously. Each poll is one statement, and therefore one snapshot. The
/// difference must be 0 in every snapshot.
/// </summary>
public sealed class ConservationPoller : IAsyncDisposable
{
    readonly CancellationTokenSource _stopping = new();
    readonly List<string> _differences = [];
    readonly TestDatabase _database;
    readonly Task _watching;
    int _polls,
        _pollsWithProgress;

    public ConservationPoller(TestDatabase database) =>
        (_database, _watching) = (database, Task.Run(() => WatchAsync(database)));

    /// <summary>Stops polling. Fails if any poll found a difference, or if no poll saw the offsets advance.</summary>
    public async Task AssertAlwaysZeroAsync()
    {
        await DisposeAsync();
        await _watching;
        // The last offsets may have moved after the last poll.
        await PollAsync(_database);
        CurrentTest.Log(
            $"conservation: {_polls} polls, {_pollsWithProgress} of them at a new state, {_differences.Count} with a difference"
        );
        Assert.Empty(_differences);
        Assert.True(_pollsWithProgress > 0, "no poll saw the offsets advance");
    }

    async Task WatchAsync(TestDatabase database)
    {
        var (last, movedAt) = (-1L, Stopwatch.GetTimestamp());
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                if (await PollAsync(database) is { } passed && passed != last)
                {
                    (last, movedAt) = (passed, Stopwatch.GetTimestamp());
                    _pollsWithProgress++;
                }
                await Task.Delay(Until.PollInterval(movedAt), _stopping.Token);
            }
            catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
            {
                return;
            }
        }
    }

    async Task<long?> PollAsync(TestDatabase database)
    {
        try
        {
            var rows = await database.RowsAsync(
                "SELECT partition, next_offset - first_offset, outcomes, difference FROM pipeline.conservation",
                r =>
                    (
                        Partition: r.GetInt32(0),
                        Passed: r.GetInt64(1),
                        Outcomes: r.GetInt64(2),
                        Difference: r.GetInt64(3)
                    )
            );
            _polls++;
            foreach (var row in rows.Where(r => r.Difference != 0 || r.Passed != r.Outcomes))
                _differences.Add(
                    $"poll {_polls}: partition {row.Partition} passed {row.Passed}, outcomes {row.Outcomes}"
                );
            return rows.Sum(r => r.Passed);
        }
        catch (PostgresException e)
            when (e.SqlState is PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.InvalidSchemaName)
        {
            // Not migrated yet.
            return null;
        }
        catch (NpgsqlException)
        {
            // The server is down. Polls after its restart will show any difference.
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAny(_watching);
    }
}
