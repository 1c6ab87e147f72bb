namespace Pipeline.Processors.Retention;

static class ManagedTopicSettings
{
    /// <summary>
    /// The Kafka settings of a managed topic. It has no limits. Without a second replica, only the disk protects an
    /// acknowledged record from a power cut, so every write is flushed first.
    /// </summary>
    public static Dictionary<string, string> For(int replicas)
    {
        var settings = new Dictionary<string, string> { ["retention.ms"] = "-1", ["retention.bytes"] = "-1" };
        if (replicas == 1)
            settings["flush.messages"] = "1";
        return settings;
    }
}
