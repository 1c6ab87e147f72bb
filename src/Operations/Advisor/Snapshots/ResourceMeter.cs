using System.Diagnostics;

namespace Pipeline.Operations.Advisor.Snapshots;

/// <summary>Measures CPU and memory against the limits of this process, since the last call.</summary>
sealed class ResourceMeter
{
    Totals _before = Totals.Read();

    public Resources Take()
    {
        var (before, now) = (_before, _before = Totals.Read());
        var (memory, ticks) = (GC.GetGCMemoryInfo(), now.Ticks - before.Ticks);
        var heapUse = (double)memory.TotalCommittedBytes / Math.Max(1, memory.TotalAvailableMemoryBytes);
        // The runtime's threshold is 90% of the container's or machine's memory.
        var machineUse = 0.9 * memory.MemoryLoadBytes / Math.Max(1, memory.HighMemoryLoadThresholdBytes);
        return new Resources(
            Math.Round((now.Cpu - before.Cpu).TotalSeconds, 3),
            Math.Min(now.Cores, ReadCpuQuota() ?? double.MaxValue),
            ticks > 0 ? Math.Round(Math.Clamp(1 - (double)(now.IdleTicks - before.IdleTicks) / ticks, 0, 1), 3) : null,
            Environment.WorkingSet,
            Math.Round(Math.Min(1, Math.Max(heapUse, machineUse)), 3),
            Math.Round((now.GcPause - before.GcPause).TotalSeconds, 3)
        );
    }

    /// <summary>The runtime rounds a quota up to whole cores, which would hide a limit of half a core.</summary>
    static double? ReadCpuQuota()
    {
        var group = Array.Find(ReadLines("/proc/self/cgroup"), l => l.StartsWith("0::", StringComparison.Ordinal));
        return
            ReadLines($"/sys/fs/cgroup{group?[3..]}/cpu.max").FirstOrDefault()?.Split(' ')
                is [not "max" and var quota, var period]
            ? (double)Number(quota) / Number(period)
            : null;
    }

    /// <summary>Adds up the lines of <c>/proc/stat</c> for the cores in a mask. The format is in proc_stat(5).</summary>
    internal static (long All, long Idle) SumTicks(IEnumerable<string> stat, long coreMask)
    {
        var (all, idle) = (0L, 0L);
        foreach (var fields in stat.Select(line => line.Split(' ')))
            if (
                fields is [['c', 'p', 'u', _, ..] name, _, _, _, var idleTicks, var ioWait, ..]
                && Number(name[3..]) is < 64 and var core
                && (coreMask >> (int)core & 1) == 1
            )
                // The fields after the eighth are for guests, and are included in the first two.
                (all, idle) = (all + fields.Skip(1).Take(8).Sum(Number), idle + Number(idleTicks) + Number(ioWait));
        return (all, idle);
    }

    static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    static string[] ReadLines(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllLines(path) : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    sealed record Totals(TimeSpan Cpu, TimeSpan GcPause, int Cores, long Ticks, long IdleTicks)
    {
        public static Totals Read()
        {
            using var process = Process.GetCurrentProcess();
            long mask = OperatingSystem.IsLinux() ? process.ProcessorAffinity : -1;
            var (all, idle) = SumTicks(ReadLines("/proc/stat"), mask);
            // The runtime counts the cores only at startup. The mask is current, but covers only the first 64.
            var cores =
                long.PopCount(mask) is > 0 and var allowed && Environment.ProcessorCount <= 64
                    ? Math.Min((int)allowed, Environment.ProcessorCount)
                    : Environment.ProcessorCount;
            return new Totals(Environment.CpuUsage.TotalTime, GC.GetTotalPauseDuration(), cores, all, idle);
        }
    }
}
