using Pipeline.Sinks;

namespace Pipeline.Processors.Consuming;

/// <summary>
/// Where a record's value is read. Tests hang something there that throws, hangs or ends the process for some values;
/// in operation nothing does.
/// </summary>
static class ReadFailpoint
{
    public static Action<byte[]?>? Passed { get; set; }

    public static void Pass(byte[]? value) => Passed?.Invoke(value);

    public static void Pass(ArraySegment<byte> value) => Passed?.Invoke(value.AsArray());
}
