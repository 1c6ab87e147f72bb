using System.Text;
using Pipeline.Ingest.Backlog;

namespace Pipeline.Unit.Tests.Ingest.Backlog;

public sealed class KeyPartitionerTests
{
    /// <summary>
    /// The hashes come from Kafka's own <c>UtilsTest.testMurmur2</c>. The partitioner clears the sign bit.
    /// </summary>
    [Theory]
    [InlineData("21", -973932308)]
    [InlineData("foobar", -790332482)]
    [InlineData("a-little-bit-long-string", -985981536)]
    [InlineData("a-little-bit-longer-string", -1486304829)]
    [InlineData("lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8", -58897971)]
    [InlineData("abc", 479470107)]
    public void A_key_maps_to_the_same_partition_as_in_the_Java_client(string key, int hash) =>
        Assert.Equal(hash & int.MaxValue, KeyPartitioner.GetPartition(Encoding.UTF8.GetBytes(key), int.MaxValue));
}
