using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Consuming.Rounds;
using Pipeline.Processors.Verification;

namespace Pipeline.Processors.Events;

/// <summary>Selects and verifies the small batches that can share a <see cref="PostgresRound"/>.</summary>
sealed class SharedPostgresRounds(
    ITopicMetadata metadata,
    RoundVerifier verifier,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres,
    ParseGuard parseGuard
) : IRoundProcessor
{
    readonly PostgresRound _round = new(postgres, isShared: true);

    public async Task ProcessAsync(IReadOnlyList<RoundBatch> round, CancellationToken cancellationToken)
    {
        // 1. Leave out the batches with gaps or suspected records. They need steps of their own.
        var members = round.Where(member => PartitionOf(member).CanShare(member.Records)).ToList();
        // 2. Request each topic's id. All records were fetched before, so an unchanged id proves their topic.
        foreach (var topic in members.GroupBy(member => PartitionOf(member).Topic).ToList())
        {
            var topicId = await metadata.ReadIdAsync(topic.Key);
            members.RemoveAll(member => topic.Contains(member) && !PartitionOf(member).HasTopicId(topicId));
        }
        // 3. Compare the records with the partitions' histories, and append the new ones. Repeating this is harmless.
        members = await verifier.VerifyAsync(members, cancellationToken);
        if (members.Count == 0)
            return;
        // 4. Parse and store the records.
        using var permit = await parseGuard.AcquireAsync(exclusive: false, cancellationToken);
        await _round.StoreAsync(
            members.Select(m => (PartitionOf(m), m.Records)),
            ParseMode.Together,
            cancellationToken
        );
        members.ForEach(member => member.IsProcessed = true);
    }

    static PostgresPartition PartitionOf(RoundBatch member) => (PostgresPartition)member.Partition;
}
