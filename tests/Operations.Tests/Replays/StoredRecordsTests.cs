using Pipeline.Operations.Replays.Reading;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Replays;

public sealed class StoredRecordsTests
{
    [Fact]
    public async Task A_partition_may_lack_rows_if_its_first_record_has_neither_a_row_nor_a_dead_letter()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync(
            "INSERT INTO rev_1.offsets (consumer, topic_id, partition, topic, first_offset, next_offset) VALUES ('events-postgres', 'id', 0, 'old', 0, 10)"
        );
        var records = new StoredRecords(store.Pool);
        var partition = Assert.Single(await records.PartitionsAsync("old", cancellationToken));
        var rowsFrom = DateTime.UtcNow.AddHours(-1);
        Assert.True(await records.MayLackRowsAsync(partition, rowsFrom, cancellationToken));
        await store.ExecuteAsync(
            """
            INSERT INTO rev_1.dead_letters (consumer, topic_id, partition, topic, tenant, "offset", stage, kind, reason, message, fingerprint, header_names, header_values, logged_at, failed_first, failed_last, attempts)
            VALUES ('events-postgres', 'id', 0, 'old', 'default', 0, 'processing', 'invalid', 'malformed_json', 'm', 'f', '{}', '{}', now(), now(), now(), 1)
            """
        );
        Assert.False(await records.MayLackRowsAsync(partition, rowsFrom, cancellationToken));
        Assert.True(await records.MayLackRowsAsync(partition, DateTime.UtcNow.AddHours(1), cancellationToken));
    }
}
