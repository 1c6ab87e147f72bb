using System.Runtime.CompilerServices;
using Pipeline.Operations.Replays;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Mirror;

/// <summary>Reads one version of a day in pages. It holds a connection only while it reads a page.</summary>
sealed class DayReader(NpgsqlDataSource database)
{
    const int PageBytesMax = 8 << 20,
        EventsPerStatementMax = 4000;

    /// <summary>Keeps a statement short if most offsets belong to other tenants or days.</summary>
    const int OffsetsPerStatementMax = 1_000_000;

    /// <summary>Without statistics, PostgreSQL would sort the rest of the day for every statement.</summary>
    const string UseIndexOrder = "SET LOCAL enable_sort = off; SET LOCAL max_parallel_workers_per_gather = 0";

    const string Select = $$"""
        SELECT {{EventColumns.Sql}} FROM {0}.events
        WHERE log_id = $1 AND "offset" BETWEEN $2 AND $3 AND tenant = $4 AND logged_at >= $5 AND logged_at < $6
        ORDER BY "offset" LIMIT $7
        """;

    /// <summary>The next page is read while the caller encodes the current one, which is then reused.</summary>
    /// <exception cref="DayChangedException">After the last page, if the day has lost rows since its version was read.</exception>
    public async IAsyncEnumerable<ColumnPage> ReadAsync(
        StoredDay day,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var tombstones = new Tombstones();
        await using (var session = await database.OpenConnectionAsync(cancellationToken))
            await tombstones.RefreshAsync(session, cancellationToken);
        using var columns = new EventColumns(tombstones.Hides, tombstones.MayHideOtherTexts);
        var (remaining, count) = (new Stack<DayOffsets>(day.Offsets.AsEnumerable().Reverse()), 0L);
        Task<ColumnPage> FillAsync(ColumnPage page) =>
            Task.Run(() => ReadPageAsync(day, remaining, columns, page, cancellationToken), cancellationToken);
        var (next, spare) = (FillAsync(new(EventColumns.All)), new ColumnPage(EventColumns.All));
        try
        {
            while (await next is { Rows: > 0 } page)
            {
                (count, next, spare) = (count + page.Rows, FillAsync(spare), page);
                yield return page;
            }
        }
        finally
        {
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        if (count != day.Day.Events)
            throw new DayChangedException(
                $"{day.Day.Day:O} had {day.Day.Events} events when its download began, but {count} were found."
            );
    }

    /// <param name="remaining">The offsets that haven't been read. This method updates it.</param>
    /// <returns>The page, which is empty at the end of the day.</returns>
    async Task<ColumnPage> ReadPageAsync(
        StoredDay day,
        Stack<DayOffsets> remaining,
        EventColumns columns,
        ColumnPage page,
        CancellationToken cancellationToken
    )
    {
        page.Clear();
        if (remaining.Count == 0)
            return page;
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        await session.Command(UseIndexOrder).RunAsync(cancellationToken);
        var (sql, start) = (Select.In(day.Revision), day.Day.Day.ToDateTime(TimeOnly.MinValue, DateTimeKind.Utc));
        // A statement's rows are all transferred, even if the page is full. So statements grow while events are small.
        for (var (bytes, limit) = (0, 16); bytes < PageBytesMax && remaining.TryPop(out var range); )
        {
            var last = Math.Min(range.LastOffset, range.FirstOffset + OffsetsPerStatementMax);
            await using var command = session.Command(
                sql,
                range.LogId,
                range.FirstOffset,
                last,
                day.Tenant,
                start,
                start.AddDays(1),
                limit
            );
            await using var reader = await command.ExecuteReaderAsync(cancellationToken);
            var (count, largest, offset) = (0, 1, 0L);
            for (; bytes < PageBytesMax && await reader.ReadAsync(cancellationToken); count++)
            {
                (offset, var size) = columns.Add(reader, day.Tenant, page);
                (bytes, largest) = (bytes + size, Math.Max(largest, size));
            }
            var readUntil = count == limit || bytes >= PageBytesMax ? offset : last;
            if (readUntil < range.LastOffset)
                remaining.Push(range with { FirstOffset = readUntil + 1 });
            limit = Math.Min(Math.Min(16 * limit, EventsPerStatementMax), 1 + ((PageBytesMax - bytes) / largest));
        }
        return page;
    }
}

/// <summary>An erasure, an undo or retention has removed rows of a day during its download.</summary>
sealed class DayChangedException(string message) : Exception(message);
