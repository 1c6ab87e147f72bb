using Pipeline.Hosting.Kafka;
using Pipeline.Processors.Servers;

namespace Pipeline.Unit.Tests.Processors.Servers;

public sealed class TopicSettingChecksTests
{
    [Theory]
    [InlineData("cleanup.policy=compact,delete", 1, "finding")]
    [InlineData("cleanup.policy=delete retention.ms=-1 retention.bytes=-1 min.insync.replicas=1", 1, "")]
    [InlineData("retention.ms=60000", 1, "finding")]
    [InlineData("retention.ms=7200000 retention.bytes=1000000", 1, "note note")]
    [InlineData("max.message.bytes=200 segment.bytes=65536", 1, "finding note")]
    [InlineData("min.insync.replicas=2", 1, "finding")]
    [InlineData("min.insync.replicas=1 unclean.leader.election.enable=true", 3, "note finding")]
    [InlineData("message.timestamp.type=CreateTime message.timestamp.before.max.ms=10", 1, "note finding")]
    [InlineData("message.timestamp.type=LogAppendTime message.timestamp.before.max.ms=10", 1, "")]
    public void A_setting_is_reported_according_to_its_risk(string settings, int replicas, string expected)
    {
        var config = new TopicConfig(settings.Split(' ').Select(s => s.Split('=')).ToDictionary(s => s[0], s => s[1]));
        var problems = TopicSettingChecks.Check("events", config, replicas, hasEvents: true, isRecorded: true);
        Assert.Equal(expected, string.Join(' ', problems.Select(p => p.IsNote ? "note" : "finding")));
    }

    [Theory]
    [InlineData("604800000", true, false, true)]
    [InlineData("604800000", true, true, true)]
    [InlineData("-1", true, false, true)]
    [InlineData("-1", true, true, false)]
    [InlineData("-1", true, null, false)]
    [InlineData("604800000", false, false, false)]
    public void The_command_is_named_for_an_event_topic_that_is_not_managed(
        string retentionMs,
        bool hasEvents,
        bool? isRecorded,
        bool isNamed
    )
    {
        var config = new TopicConfig(new Dictionary<string, string> { ["retention.ms"] = retentionMs });
        Assert.Equal(
            isNamed ? [("run pipeline process --manage-topic t", true)] : [],
            TopicSettingChecks.Check("t", config, 1, hasEvents, isRecorded).Select(p => (p.Fix, p.IsNote))
        );
    }
}
