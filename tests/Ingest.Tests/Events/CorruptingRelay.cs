using System.Buffers.Binary;
using System.Globalization;
using Pipeline.Support;

namespace Pipeline.Ingest.Tests.Events;

/// <summary>
/// A relay in front of a real broker that corrupts the first record batch, so that the broker rejects it. The client
/// gets the rejection only after <see cref="ReleaseResponses"/>, and can send more batches until then.
/// </summary>
sealed class CorruptingRelay : IAsyncDisposable
{
    const int FrameLengthBytes = 4,
        // Skips the few bytes after the records that hold the numbers of tagged fields.
        FromEnd = 16;

    readonly TcpProxy _relay;
    readonly byte[] _brokerPort = new byte[sizeof(int)],
        _relayPort = new byte[sizeof(int)];

    public CorruptingRelay(string servers)
    {
        var broker = servers.Split(',')[0].Split(':');
        var port = int.Parse(broker[1], CultureInfo.InvariantCulture);
        _relay = new TcpProxy(broker[0], port) { OnRequest = CorruptFirstBatch, OnResponse = RewriteBrokerPort };
        BinaryPrimitives.WriteInt32BigEndian(_brokerPort, port);
        BinaryPrimitives.WriteInt32BigEndian(_relayPort, _relay.Port);
    }

    public string Servers => $"127.0.0.1:{_relay.Port}";

    public bool IsSent { get; private set; }

    public void ReleaseResponses() => _relay.Resume();

    void CorruptFirstBatch(Memory<byte> requests)
    {
        for (var rest = requests; !IsSent && rest.Length > FromEnd; )
        {
            var frame = rest[
                ..Math.Min(rest.Length, FrameLengthBytes + BinaryPrimitives.ReadInt32BigEndian(rest.Span))
            ];
            rest = rest[frame.Length..];
            const int produce = 0;
            if (BinaryPrimitives.ReadInt16BigEndian(frame.Span[FrameLengthBytes..]) != produce)
                continue;
            frame.Span[^FromEnd] ^= 1;
            _relay.PauseResponses();
            IsSent = true;
        }
    }

    /// <summary>Replaces the broker's advertised port with the relay's, or the client would bypass the relay.</summary>
    void RewriteBrokerPort(Memory<byte> response)
    {
        for (var rest = response.Span; rest.IndexOf(_brokerPort) is >= 0 and var at; rest = rest[at..])
            _relayPort.CopyTo(rest[at..]);
    }

    public ValueTask DisposeAsync() => _relay.DisposeAsync();
}
