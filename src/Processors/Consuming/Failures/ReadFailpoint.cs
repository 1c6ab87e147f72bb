using Pipeline.Sinks;

namespace Pipeline.Processors.Consuming.Failures;

/// <summary>
/// A test hook that is called when a record's value is processed. Tests use it to throw, hang or crash for certain
/// values. It does nothing in production.
/// </summary>
static class ReadFailpoint
{
    public static Action<byte[]?>? Handler { get; set; }

    public static void Hit(byte[]? value) => Handler?.Invoke(value);

    public static void Hit(ArraySegment<byte> value) => Handler?.Invoke(value.AsArray());
}
