using Confluent.Kafka;
using Pipeline.Helpers.Samples;

namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>The content at an offset of a simulated partition.</summary>
enum Content
{
    Marker,
    Valid,
    Respelled,
    Conflicting,
    WithoutId,
    Invalid,
    Refused,
    Throws,
    Lethal,
    LethalWritten,
}

/// <param name="Message">Null where the offset holds no record.</param>
readonly record struct Entry(Content Content, int Number, Message<byte[], byte[]>? Message)
{
    public Guid Id => SimulatedEvents.Id(Number);

    public int LeaderEpoch { get; init; }
}

/// <summary>
/// The events for all runs, created once. They are real JSON for the product's parser. An event's number determines its
/// id.
/// </summary>
static class SimulatedEvents
{
    public const int Count = 1024;

    public const long TimestampMs = 1_767_225_600_000;

    /// <summary>The tool of an event that crashes the process that writes it.</summary>
    public const string LethalTool = "lethal";

    const byte LethalMark = (byte)'\t',
        ThrowingMark = (byte)'\n';

    static readonly Message<byte[], byte[]>?[][] Messages =
    [
        .. Enum.GetValues<Content>().Select(c => Enumerable.Range(0, Count).Select(n => Make(c, n)).ToArray()),
    ];

    public static Entry Of(Content content, int number) => new(content, number, Messages[(int)content][number % Count]);

    public static Guid Id(int number) => new(number, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10);

    public static bool IsLethal(byte[]? value) => value is [LethalMark, ..];

    public static bool Throws(byte[]? value) => value is [ThrowingMark, ..];

    static Message<byte[], byte[]>? Make(Content content, int number) =>
        content == Content.Marker
            ? null
            : new Message<byte[], byte[]>
            {
                Key = "u"u8.ToArray(),
                Value = Value(content, number).Bytes(),
                Timestamp = new Timestamp(TimestampMs, TimestampType.LogAppendTime),
            };

    static string Value(Content content, int number)
    {
        var id = content == Content.WithoutId ? "null" : $"\"{Id(number)}\"";
        var tool = content switch
        {
            Content.Refused => "refused",
            Content.LethalWritten => LethalTool,
            _ => "brush",
        };
        var duration = content == Content.Conflicting ? 7 : 5;
        var text =
            $$$"""{"event_id":{{{id}}},"event_type":"annotation","timestamp":"2025-12-31T12:00:00Z","user_id":"u{{{number % 3}}}","project_id":"p","tool":"{{{tool}}}","data":{"type":"create","annotationType":"box","duration":{{{duration}}},"success":true}}""";
        return content switch
        {
            Content.Respelled => " " + text,
            Content.Invalid => text[..^1],
            Content.Lethal => (char)LethalMark + text,
            Content.Throws => (char)ThrowingMark + text,
            _ => text,
        };
    }
}
