using System.Reflection;
using System.Runtime.InteropServices;
using Confluent.Kafka;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Support;

/// <summary>
/// Raises a fatal error in a Kafka client through librdkafka's test hook. The client's delivery reports, queue and
/// error callback then behave as if a broker had caused the error.
/// </summary>
public static class FatalError
{
    static FatalError() => RdKafkaLibrary.Resolve(typeof(FatalError).Assembly);

    public static void Raise(Handle client)
    {
        var native = (SafeHandle)
            typeof(Handle)
                .GetProperty("LibrdkafkaHandle", BindingFlags.Instance | BindingFlags.NonPublic)!
                .GetValue(client)!;
        Assert.Equal(
            ErrorCode.NoError,
            Raise(native.DangerousGetHandle(), ErrorCode.OutOfOrderSequenceNumber, "raised by a test"u8.ToArray())
        );
    }

    [DllImport(RdKafkaLibrary.Name, EntryPoint = "rd_kafka_test_fatal_error")]
    static extern ErrorCode Raise(nint client, ErrorCode code, byte[] reason);
}
