using System.Text;
using Pipeline.Processors;
using Pipeline.Processors.Events;
using Pipeline.Sinks.Influx;
using static Pipeline.Helpers.Samples.Records;

namespace Pipeline.Unit.Tests.Processors.Events;

public sealed class PointBatchTests
{
    [Fact]
    public void A_point_finds_its_record_after_others_were_skipped_removed_and_reordered()
    {
        string[] tenants = ["default", "acme", "default", "default"];
        var records = tenants
            .Select(
                (tenant, i) =>
                    Record(
                        100 + i,
                        Encoding.UTF8.GetBytes(
                            $$$"""{"event_type":"performance","timestamp":"2024-01-01T00:00:00Z","user_id":"u{{{i}}}","project_id":"p","data":{"fps":60}}"""
                        ),
                        Header($"1;1704067200000;{tenant};b;{i};;;")
                    )
            )
            .ToList();
        var reader = new EventRecordReader(new TopicOptions { Name = "t" }, "id", TimeProvider.System);
        var batch = new PointBatch(new(new Dictionary<string, AdmittedFields>(), TimeProvider.System));
        batch.Reset(records);
        foreach (var index in (int[])[2, 1, 3])
        {
            Assert.False(reader.Read(records[index]).Exists);
            batch.Add(index, reader);
        }

        batch.GroupByTenant(excluded: new HashSet<int> { 0 });

        Assert.Equal([103, 101], Enumerable.Range(0, batch.Count).Select(i => batch.CreateDeadLetter(i, "").Offset));
        Assert.Contains("user_id=u3 ", Encoding.UTF8.GetString(batch.GetLineWithoutCustomFields(0).Span));
    }
}
