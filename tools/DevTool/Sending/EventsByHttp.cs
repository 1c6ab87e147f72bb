using System.Net;
using System.Text.Json;
using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.DevTool.Sending;

/// <summary>
/// Sends the events to the ingest endpoint, as clients do that come back after days without a network: they are
/// received now, and a clock that is wrong is wrong in <c>X-Sent-At</c> too.
/// </summary>
sealed class EventsByHttp(IngestClient ingest, SendPacer pace, SendCounts tally, int seed)
{
    /// <summary>Large batches where nothing presses; ten a second where there is a speed, so that it is even.</summary>
    const int BatchEventsMax = 500,
        BatchesPerSecond = 10;

    /// <summary>
    /// In an open loop many may wait for an answer; beyond this it is no longer open, and the last line says by how
    /// much.
    /// </summary>
    const int InFlightMax = 4,
        OpenLoopInFlightMax = 64;

    /// <summary>In a row, of answers that accept nothing of what is to be sent again.</summary>
    const int AttemptsMax = 20;

    static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    readonly List<Task> _inFlight = [];
    readonly Dictionary<int, HttpBatch> _filling = [];
    int _batches;
    long _sent;

    int BatchEvents =>
        pace.EventsPerSecond is { } speed
            ? Math.Clamp((int)(speed / BatchesPerSecond), 1, BatchEventsMax)
            : BatchEventsMax;

    public async Task Send(IEnumerable<SimulatedEvent> events, CancellationToken stop)
    {
        foreach (var e in events)
        {
            // Whose clock is right shares a batch with others, as behind a gateway.
            var sender = e.SkewMs == 0 ? -1 : e.User;
            if (!_filling.TryGetValue(sender, out var batch))
                _filling.Add(sender, batch = new HttpBatch($"sim-{seed}-{++_batches}", e.SkewMs));
            batch.Add(e);
            if (batch.Count < BatchEvents)
                continue;
            _filling.Remove(sender);
            await Start(batch, stop);
        }
        foreach (var batch in _filling.Values)
            await Start(batch, stop);
        await Task.WhenAll(_inFlight);
    }

    async Task Start(HttpBatch batch, CancellationToken stop)
    {
        await pace.WaitAsync(_sent, stop);
        _sent += batch.Count;
        while (_inFlight.Count >= (pace.EventsPerSecond is null ? InFlightMax : OpenLoopInFlightMax))
        {
            var done = await Task.WhenAny(_inFlight);
            _inFlight.Remove(done);
            await done;
        }
        _inFlight.Add(Post(batch, stop));
    }

    /// <summary>Sends the batch, and of it again exactly what Ingest did not take.</summary>
    async Task Post(HttpBatch batch, CancellationToken stop)
    {
        for (var attempt = 1; batch.Pending > 0; attempt++)
        {
            var pending = batch.Pending;
            var answer = await ingest.Post(
                () => batch.Body(TimeProvider.System.GetUtcNow()),
                stop,
                () => batch.SentAt(TimeProvider.System.GetUtcNow())
            );
            switch (answer.Status)
            {
                case HttpStatusCode.OK:
                    batch.Settle(Named(answer.Text), tally);
                    break;
                case HttpStatusCode.UnprocessableEntity:
                    batch.RefuseAll(Code(answer.Text), tally);
                    break;
                default:
                    throw ingest.Refused(answer);
            }
            if (batch.Pending == 0)
                return;
            attempt = batch.Pending < pending ? 0 : attempt;
            if (attempt == AttemptsMax)
                throw ingest.Refused(
                    answer,
                    $"gave up on {batch.Pending} events after {AttemptsMax} attempts; last response: "
                );
            await Task.Delay(Pause, TimeProvider.System, stop);
        }
    }

    static Dictionary<int, (string, string)> Named(string answer)
    {
        using var json = JsonDocument.Parse(answer);
        return json
            .RootElement.GetProperty("results")
            .EnumerateArray()
            .ToDictionary(
                r => r.GetProperty("index").GetInt32(),
                r => (r.GetProperty("verdict").GetString()!, r.GetProperty("reason").GetString()!)
            );
    }

    static string Code(string answer)
    {
        using var json = JsonDocument.Parse(answer);
        return json.RootElement.GetProperty("code").GetString()!;
    }
}
