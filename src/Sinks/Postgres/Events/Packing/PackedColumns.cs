using System.Text.Unicode;

namespace Pipeline.Sinks.Postgres.Events.Packing;

/// <summary>The columns of a row that a packed event doesn't repeat.</summary>
readonly record struct PackedColumns(
    Guid EventId,
    EventType Type,
    long OccurredAtUs,
    string UserId,
    string ProjectId,
    string? TaskId,
    string? Tool
)
{
    public const int PartCount = 12;

    /// <summary>Enough for the longest part, which has two ids.</summary>
    public const int PartBytesMax = (2 * 4 * EventLimits.KeyCharactersMax) + 64;

    /// <summary>
    /// The text that a placeholder stands for. The parts and their order are a storage format, and must match the
    /// arguments in the view <c>unpacked_events</c>.
    /// </summary>
    /// <returns>Empty if the part doesn't fit into the buffer.</returns>
    public ReadOnlySpan<byte> GetPart(int number, Span<byte> buffer)
    {
        int length;
        return number switch
        {
            1 => "{\"event_id\":\""u8,
            2 => EventId.TryFormat(buffer, out length) ? buffer[..length] : [],
            3 => Utf8.TryWrite(buffer, $"\",\"event_type\":\"{Type.Name()}\",\"timestamp\":\"", out length)
                ? buffer[..length]
                : [],
            4 => UnixTime.FromUs(OccurredAtUs).TryFormat(buffer, out _, "O")
                ? buffer[.."2026-01-01T00:00:00.000".Length]
                : [],
            5 => Utf8.TryWrite(buffer, $"Z\",\"user_id\":\"{UserId}\",\"project_id\":\"{ProjectId}", out length)
                ? buffer[..length]
                : [],
            6 => Utf8.TryWrite(buffer, $"\",\"task_id\":\"{TaskId}", out length) ? buffer[..length] : [],
            7 => "\",\"session_id\":\""u8,
            8 => Utf8.TryWrite(buffer, $"\",\"tool\":\"{Tool}\",\"data\":{{\"", out length) ? buffer[..length] : [],
            9 => "\",\"annotationType\":\""u8,
            10 => "\",\"duration\":"u8,
            11 => ",\"success\":true"u8,
            12 => ",\"objectId\":\""u8,
            _ => throw new ArgumentOutOfRangeException(nameof(number), number, "not a part of a packed event"),
        };
    }
}
