using System.Reflection;
using System.Runtime.InteropServices;

namespace Pipeline.Hosting.Kafka;

/// <summary>
/// Loads librdkafka for native functions that Confluent.Kafka doesn't expose. The package has several Linux builds, and
/// the default build needs libsasl2, which Debian and Ubuntu don't preinstall. This class tries the builds in the same
/// order as Confluent.Kafka, so that both load the same library.
/// </summary>
static class RdKafkaLibrary
{
    public const string Name = "librdkafka";

    static readonly string[] Builds = [Name, "centos8-librdkafka", "alpine-librdkafka"];

    /// <summary>Registers the import resolver. Call this from the P/Invoke class's static constructor.</summary>
    /// <param name="declaring">That class's assembly. An assembly can register only one resolver.</param>
    public static void Resolve(Assembly declaring) =>
        NativeLibrary.SetDllImportResolver(declaring, (name, assembly, search) =>
            name == Name ? Load(assembly, search) : 0
        );

    static nint Load(Assembly assembly, DllImportSearchPath? search)
    {
        foreach (var build in Builds)
            if (NativeLibrary.TryLoad(build, assembly, search, out var library))
                return library;
        return 0;
    }
}
