using System.Globalization;
using System.Text;
using Pipeline.Cli.Demo.Simulation;
using Pipeline.Contracts.Events;

namespace Pipeline.DevTool.Sending;

/// <summary>
/// Events that are sent together: all of the same clock, because <c>sent_at</c> speaks for the whole batch.
/// </summary>
sealed class HttpBatch(string id, long skewMs)
{
    readonly List<(int Start, int Length, EventType Type)> _events = [];
    readonly MemoryStream _bytes = new();
    List<int> _pending = [];

    public int Count => _events.Count;

    /// <summary>What was neither accepted nor refused so far.</summary>
    public int Pending => _pending.Count;

    public void Add(in SimulatedEvent e)
    {
        _pending.Add(_events.Count);
        _events.Add(((int)_bytes.Length, e.Bytes.Length, e.Type));
        _bytes.Write(e.Bytes.Span);
    }

    /// <summary>The time of the sender's own clock.</summary>
    /// <param name="now">The time by a clock that is right.</param>
    public string SentAt(DateTimeOffset now) =>
        now.AddMilliseconds(skewMs).UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>The request's body, with what is pending.</summary>
    /// <param name="now">The time by which a clock that is right would send it.</param>
    public byte[] Body(DateTimeOffset now)
    {
        using var body = new MemoryStream((int)_bytes.Length + 512);
        body.Write(Encoding.ASCII.GetBytes($"{{\"batch_id\":\"{id}\",\"events\":["));
        var bytes = _bytes.GetBuffer();
        for (var i = 0; i < _pending.Count; i++)
        {
            if (i > 0)
                body.WriteByte((byte)',');
            body.Write(bytes, _events[_pending[i]].Start, _events[_pending[i]].Length);
        }
        body.Write(
            Encoding.ASCII.GetBytes(
                $"],\"metadata\":{{\"tool\":\"{SimulatedWork.Tracker}\",\"version\":\"{SimulatedWork.TrackerVersion}\"}},\"sent_at\":\"{SentAt(now)}\"}}"
            )
        );
        return body.ToArray();
    }

    /// <summary>
    /// Takes an answer to what was pending: the events that it does not name were accepted, those to be sent again stay
    /// pending.
    /// </summary>
    public void Settle(IReadOnlyDictionary<int, (string Verdict, string Reason)> named, SendCounts tally)
    {
        var again = new List<int>();
        for (var i = 0; i < _pending.Count; i++)
        {
            var type = _events[_pending[i]].Type;
            if (!named.TryGetValue(i, out var answer))
                tally.Accept(type);
            else if (answer.Verdict == "retry")
                again.Add(_pending[i]);
            else
                tally.Reject(type, answer.Reason);
        }
        _pending = again;
    }

    public void RefuseAll(string reason, SendCounts tally)
    {
        foreach (var index in _pending)
            tally.Reject(_events[index].Type, reason);
        _pending = [];
    }
}
