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
        var problems = TopicSettingChecks.Check("events", config, replicas, hasEvents: true);
        Assert.Equal(expected, string.Join(' ', problems.Select(p => p.IsNote ? "note" : "finding")));
    }
}
