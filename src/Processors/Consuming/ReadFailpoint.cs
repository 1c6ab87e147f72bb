using Pipeline.Sinks;

namespace Pipeline.Processors.Consuming;

/// <summary>
/// A test hook that is called when a record's value is processed. Tests use it to throw, hang or crash for certain
/// values. It does nothing in production.
/// </summary>
static class ReadFailpoint
{
    public static Action<byte[]?>? Passed { get; set; }

    public static void Pass(byte[]? value) => Passed?.Invoke(value);

    public static void Pass(ArraySegment<byte> value) => Passed?.Invoke(value.AsArray());
}
