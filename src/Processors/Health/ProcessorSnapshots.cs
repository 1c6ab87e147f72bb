using Pipeline.Operations.Advisor.Snapshots;
using Pipeline.Operations.Health;
using Pipeline.Processors.Servers;

namespace Pipeline.Processors.Health;

/// <summary>Describes a processor for its performance snapshots.</summary>
static class ProcessorSnapshots
{
    public static SnapshotHost Describe(IServiceProvider services)
    {
        var options = services.GetRequiredService<ProcessorsOptions>();
        var servers = services.GetRequiredService<ServerStateMonitor>();
        var roles = string.Join(',', options.RoleSet.Order(StringComparer.Ordinal));
        return new SnapshotHost(ProcessorsHost.Version, roles, () => DescribeDisks(servers.States))
        {
            Settings = options,
        };
    }

    static IEnumerable<Reserve> DescribeDisks(IEnumerable<ServerState> servers) =>
        servers
            .Where(s => (s.FreeBytes ?? s.DataBytes) is not null)
            .Select(s => new Reserve(
                Reserve.DiskBytes,
                s.Server,
                s.Address,
                s.FreeBytes - (s.FreeBytesMin ?? 0),
                s.DataBytes
            ));
}
