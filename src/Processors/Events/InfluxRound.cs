using System.Buffers;
using Pipeline.Processors.Consuming.Rounds;
using Pipeline.Processors.Verification;

namespace Pipeline.Processors.Events;

/// <summary>Writes the points of several partitions with one request per bucket.</summary>
sealed class InfluxRound(RoundVerifier verifier, PointWriter points, PointFields fields, EventsPostgresState postgres)
    : IRoundProcessor
{
    readonly PointBatch _points = fields.CreateBatch();

    sealed class Request
    {
        public ArrayBufferWriter<byte> Lines { get; } = new();
        public List<RedriveHeader> Redriven { get; } = [];
        public int Count { get; set; }
    }

    public async Task ProcessAsync(IReadOnlyList<RoundBatch> round, CancellationToken cancellationToken)
    {
        var verified = await verifier.VerifyAsync(round, cancellationToken);
        var tombstoneVersion = await postgres.ReadTombstoneVersionAsync(cancellationToken);
        List<RoundBatch> members = [];
        Dictionary<string, Request> requests = [];
        foreach (var member in verified)
        {
            var partition = (InfluxPartition)member.Partition;
            if (
                await partition.TryBuildAsync(member.Records, _points, tombstoneVersion, cancellationToken)
                is not { } ranges
            )
                continue;
            member.Trace = partition.StartTrace(member.Records);
            members.Add(member);
            foreach (var range in ranges)
            {
                var request = requests.GetValueOrDefault(range.Tenant) ?? (requests[range.Tenant] = new());
                request.Lines.Write(_points.GetLines(range).Span);
                request.Redriven.AddRange(_points.GetRedriveHeaders(range));
                request.Count += range.Count;
            }
        }
        // The default tenant's points are sent first. If a request fails, each partition sends its points again, and they
        // overwrite themselves.
        List<(PointWriteResult Result, int Sent)> results = [];
        foreach (var (tenant, request) in requests.OrderBy(r => r.Key != Topics.DefaultTenant))
        {
            // An erasure that starts after this check waits for one write timeout, so it also deletes these points.
            if (await postgres.ReadTombstoneVersionAsync(cancellationToken) != tombstoneVersion)
                return;
            var result = await points.SendAsync(
                tenant,
                request.Lines.WrittenMemory,
                request.Redriven,
                cancellationToken
            );
            results.Add((result, request.Count));
        }
        results.ForEach(r => points.CountWritten(r.Result, r.Sent));
        foreach (var member in members)
        {
            member.IsProcessed = true;
            ((InfluxPartition)member.Partition).OnWritten(member.Records);
        }
    }
}
