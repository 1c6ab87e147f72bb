using System.Diagnostics;
using Npgsql;

namespace Pipeline.Benchmarks;

/// <summary>A rate from a counter that is looked at now and then: from the first movement to the last.</summary>
sealed class Progress
{
    readonly Stopwatch _clock = Stopwatch.StartNew();
    TimeSpan _first,
        _last;
    long _atFirst = -1,
        _atLast;

    public void Note(long count)
    {
        if (count <= _atLast)
            return;
        if (_atFirst < 0)
            (_first, _atFirst) = (_clock.Elapsed, count);
        (_last, _atLast) = (_clock.Elapsed, count);
    }

    /// <summary>The offsets that events-postgres has passed, or 0 while it has not created its schema.</summary>
    public static async Task<long> StoredAsync(NpgsqlDataSource store)
    {
        try
        {
            await using var command = store.CreateCommand(
                "SELECT sum(next_offset - first_offset)::bigint FROM pipeline.offsets"
            );
            return await command.ExecuteScalarAsync() as long? ?? 0;
        }
        catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.UndefinedTable)
        {
            return 0;
        }
    }

    /// <summary>Polls a counter until it reaches the target.</summary>
    /// <returns>Its increase per second.</returns>
    public static async Task<double> WaitForAsync(long target, Func<Task<long>> read)
    {
        for (var progress = new Progress(); progress.Alive; await Task.Delay(100))
        {
            progress.Note(await read());
            if (progress._atLast >= target)
                return progress.Rate;
        }
        throw new TimeoutException($"The count stopped at {await read()} of {target}.");
    }

    public bool Alive => _clock.Elapsed - _last < TimeSpan.FromSeconds(45);

    public double Rate => (_atLast - _atFirst) / (_last - _first).TotalSeconds;
}
