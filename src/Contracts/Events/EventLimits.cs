namespace Pipeline.Contracts.Events;

/// <summary>The size limits of events and batches. They apply to every source of events.</summary>
static class EventLimits
{
    /// <summary>The maximum number of code points in an identifier, such as a user id or tool name.</summary>
    public const int KeyCharactersMax = 128;

    /// <summary>The maximum JSON nesting depth, including the event object itself.</summary>
    public const int DepthMax = 64;

    /// <summary>Half of Kafka's default record size limit, which leaves room for the key and headers.</summary>
    public const int EventBytesMax = 512 * 1024;

    public const int BatchEventsMax = 1000;
}
