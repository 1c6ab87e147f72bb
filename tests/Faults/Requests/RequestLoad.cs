using Npgsql;
using Pipeline.Faults.Catalogue;
using Pipeline.Faults.Harness;

namespace Pipeline.Faults.Requests;

/// <summary>
/// The analysis jobs of a run, which HTTP clients and a direct Kafka producer send alongside the events.
/// </summary>
sealed class RequestLoad(FaultRun run, RequestShape shape) : IDisposable
{
    const string UnfinishedSql = """
        SELECT count(*) FROM unnest($1::text[]) AS g(id) WHERE NOT EXISTS (SELECT FROM control.tasks t WHERE t.tenant = 'default' AND t.request_id = g.id AND t.state >= 7)
        """;

    readonly RequestLedger _ledger = new();
    RequestClients? _http;
    DirectRequests? _direct;

    public RequestLedger Ledger => _ledger;

    public RequestShape Shape => shape;

    public DirectRequests Direct => _direct ?? throw new InvalidOperationException("the load has not begun");

    public Task RunAsync(CancellationToken cancellationToken)
    {
        _http = new RequestClients(() => run.IngestAddress(), _ledger, shape, new Random(run.Random.Next()));
        _direct = new DirectRequests(run.Brokers, run.Requests!.Name, _ledger, shape, new Random(run.Random.Next()));
        return Task.WhenAll(_http.RunAsync(cancellationToken), _direct.RunAsync(cancellationToken));
    }

    public async Task SettleAsync(TimeSpan within)
    {
        if (_http is not null)
            await Task.WhenAll(_http.SettleAsync(within), Direct.SettleAsync());
    }

    /// <summary>Waits until each of these jobs is in a final state.</summary>
    public Task WaitUntilFinishedAsync(string[] ids, TimeSpan within) =>
        Until.TrueAsync(
            $"{ids.Length} accepted jobs have finished",
            within,
            async () =>
            {
                try
                {
                    return $"{await run.Database.ValueAsync<long>(UnfinishedSql, (object)ids)} have not";
                }
                catch (NpgsqlException e) when (e.IsTransient)
                {
                    return e.Message;
                }
            },
            left => left == "0 have not"
        );

    /// <summary>
    /// Waits until every job in the topic has finished, regardless of its client's response, and all queues are empty.
    /// </summary>
    public async Task WaitUntilIdleAsync(TimeSpan within)
    {
        var ends = await run.EndOffsetsAsync(run.Requests!);
        await WaitUntilFinishedAsync(
            await Task.Run(() =>
                TopicRecords
                    .Read(run.Brokers, run.Requests!.Name, ends)
                    .Select(r => System.Text.Encoding.UTF8.GetString(r.Message.Key))
                    .Distinct()
                    .ToArray()
            ),
            within
        );
        if (shape.AbandonsUnread)
            await Until.TrueAsync(
                "jobs without a record are abandoned",
                within,
                () => run.Database.ValueAsync<long>("SELECT count(*) FROM control.tasks WHERE state < 7"),
                n => n == 0
            );
        await new RunQueues(run, "analysis").WaitUntilEmptyAsync(within);
    }

    public Task WaitForFinishedCountAsync(int count, TimeSpan within) =>
        Until.TrueAsync(
            $"{count} jobs have finished",
            within,
            () => run.Database.ValueAsync<long>("SELECT count(*) FROM control.tasks WHERE state >= 7"),
            n => n >= count
        );

    public void Dispose()
    {
        _http?.Dispose();
        _direct?.Dispose();
    }
}
