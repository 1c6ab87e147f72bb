using Pipeline.Analysis.Python;
using Pipeline.Processors;
using static Pipeline.Cli.Deploy.Resources;

namespace Pipeline.Cli.Deploy.Checks;

/// <summary>Checks that the deployment fits the available connections, memory and cores. Sizes are in MiB.</summary>
static class CapacityChecks
{
    const string WorkersSetting = "Pipeline:Analysis:PythonWorkersMax";

    const int MemoryPerHost = 256;

    /// <summary>Memory for Python's libraries, the engine's cache and request bodies, as in the Helm chart.</summary>
    const int PythonBaseMemory = 512;

    /// <summary>Unpooled sessions for rollups, retention, erasures and the like (docs/install/postgresql.md).</summary>
    const int WorkerSessions = 10;

    /// <summary>PostgreSQL's default for superuser_reserved_connections.</summary>
    const int ReservedConnections = 3;

    public static void Run(Deployment deployment, Problems problems)
    {
        CheckConnections(deployment, problems);
        foreach (var service in deployment.Services)
            CheckMemoryLimit(service, problems);
        var (capacity, target) = (deployment.Capacity, deployment.IsCluster ? "cluster" : "machine");
        var parts = ListResources(deployment).ToList();
        if (SumMemory(deployment) is var memory && memory > capacity.Memory)
        {
            var breakdown = string.Join(
                ", ",
                parts.Where(p => p.Memory > 0).Select(p => $"{p.Name} {p.Count} x {Format(p.Memory)}")
            );
            problems.Add(
                capacity.Lines["memory"],
                "memory",
                $"The deployment needs {Format(memory)} of memory ({breakdown}), but the {target} has {Format(capacity.Memory.Value)}. Lower memory or replicas, or use a {target} with memory: {Format(memory)}."
            );
        }
        // Kubernetes reserves cores, so use the sum. On a machine, processes share cores, so use the largest limit.
        var cores = deployment.IsCluster ? parts.Sum(p => p.Count * p.Cpu) : parts.Max(p => p.Cpu);
        if (cores > capacity.Cpu)
            problems.Add(
                capacity.Lines["cpu"],
                "cpu",
                $"{(deployment.IsCluster ? "The deployment" : parts.MaxBy(p => p.Cpu).Name)} needs {cores:0.##} cores, but the {target} has {capacity.Cpu:0.##}. Lower cpu under resources, or use a {target} with cpu: {cores:0.##}."
            );
    }

    public static long SumMemory(Deployment deployment) => ListResources(deployment).Sum(p => p.Count * p.Memory);

    public static int SumConnections(Deployment deployment) => ListConnections(deployment).Sum(p => p.Count * p.Each);

    /// <summary>
    /// Returns the number of Python workers that fit the service's limits. By default, a host would start one per core
    /// regardless of its memory limit.
    /// </summary>
    /// <returns>Null if the service runs no Python, has no memory limit, or sets the worker count itself.</returns>
    public static int? GetPythonWorkerLimit(Deployment deployment, Service service)
    {
        if (
            GetWorkerMemory(service) is not { } perWorker
            || service.Resources.Memory is not { } limit
            || service.Find(WorkersSetting) is not null
        )
            return null;
        var cores = service.Resources.Cpu
            ?? (deployment.IsCluster ? null : deployment.Capacity.Cpu)
            ?? decimal.MaxValue;
        return (int)Math.Clamp(Math.Min((limit - GetBaseMemory(service)) / perWorker, Math.Ceiling(cores)), 1, 256);
    }

    /// <summary>
    /// Returns the memory limit for systemd and Helm, or null for their default. That default fits only the default
    /// number of Python workers, so the limit is computed if the service sets a worker count but no limit.
    /// </summary>
    public static long? GetMemoryLimit(Service service) =>
        service.Resources.Memory
        ?? (
            GetWorkerMemory(service) is null || service.Find(WorkersSetting) is null ? null : GetRequiredMemory(service)
        );

    static IEnumerable<(string Name, int Count, long Memory, decimal Cpu)> ListResources(Deployment deployment) =>
        [
            .. deployment.Services.Select(s =>
                (s.Name, s.Replicas, s.Resources.Memory ?? GetRequiredMemory(s), s.Resources.Cpu ?? 0)
            ),
            .. deployment.Servers.Select(s => (s.Name, 1, s.Resources.Memory ?? 0, s.Resources.Cpu ?? 0)),
        ];

    static void CheckConnections(Deployment deployment, Problems problems)
    {
        var needed = SumConnections(deployment);
        if (
            deployment.Find(Server.Postgres) is not { } postgres
            || needed <= (postgres.Connections ?? Server.DefaultConnections)
        )
            return;
        var breakdown = string.Join(", ", ListConnections(deployment).Select(p => $"{p.Name} {p.Count} x {p.Each}"));
        var allowed = postgres.Connections is { } configured
            ? $"{configured}"
            : $"{Server.DefaultConnections} by default";
        problems.Add(
            postgres.Lines["connections"],
            "connections",
            $"The deployment needs up to {needed} connections ({breakdown}), but PostgreSQL allows {allowed}. Lower replicas, or raise its max_connections and set connections: {needed}."
        );
    }

    /// <summary>
    /// Lists the connections by component. Ingest has a second pool for statistics, and each events partition has a
    /// dedicated session.
    /// </summary>
    static IEnumerable<(string Name, int Count, int Each)> ListConnections(Deployment deployment)
    {
        var pool = deployment.Find(Server.Postgres)?.PoolSize ?? Server.DefaultPoolSize;
        foreach (var s in deployment.Services)
            yield return (
                s.Name,
                s.Replicas,
                (s.RunsIngest ? 2 * pool : 0) + (s.RunsProcessors ? pool + WorkerSessions : 0)
            );
        yield return (
            "partitions",
            deployment.Partitions * RoleChecks.CountTopics(deployment, Roles.EventsPostgres),
            1
        );
        yield return ("superusers", ReservedConnections, 1);
    }

    static void CheckMemoryLimit(Service service, Problems problems)
    {
        var needed = GetRequiredMemory(service);
        if (service.Resources.Memory is not { } limit || limit >= needed)
            return;
        var message = $"{service.Name} needs {Format(needed)} of memory, but its limit is {Format(limit)}";
        if (GetWorkerMemory(service) is { } perWorker)
        {
            var maxWorkers = (limit - GetBaseMemory(service)) / perWorker;
            var alternative = maxWorkers > 0 ? $"{WorkersSetting}: {maxWorkers}" : "Pipeline:Analysis:Python: off";
            message +=
                $": {Format(GetBaseMemory(service))}, and {CountWorkers(service)} x {Format(perWorker)} for Python workers. Set memory: {Format(needed)}";
            message += limit >= GetHostMemory(service) ? $", or the setting {alternative}." : ".";
        }
        else
            message += $". Set memory: {Format(needed)}.";
        problems.Add(service.Resources.Lines["memory"], "memory", message);
    }

    static long GetRequiredMemory(Service service) =>
        GetBaseMemory(service) + CountWorkers(service) * (GetWorkerMemory(service) ?? 0);

    static long GetHostMemory(Service service) => MemoryPerHost * (service.Host == HostKind.All ? 2 : 1);

    static long GetBaseMemory(Service service) =>
        GetHostMemory(service) + (GetWorkerMemory(service) is null ? 0 : PythonBaseMemory);

    static long CountWorkers(Service service) => ReadNumber(service, WorkersSetting, 256) ?? 1;

    /// <summary>Returns a Python worker's memory limit plus the shared memory for its input and result.</summary>
    /// <returns>Null if the service runs no Python.</returns>
    static long? GetWorkerMemory(Service service)
    {
        if (
            !service.RunsEngine
            || (
                Enum.TryParse<PythonUse>(service.Find("Pipeline:Analysis:Python")?.Value, true, out var use)
                && use == PythonUse.Off
            )
        )
            return null;
        var defaults = new PythonOptions();
        var workerBytes = ReadNumber(service, "Pipeline:Analysis:PythonMemoryBytesMax", 1L << 40)
            ?? defaults.PythonMemoryBytesMax;
        var arrayBytes = ReadNumber(service, "Pipeline:Analysis:PythonArrayBytesMax", 1L << 30)
            ?? defaults.PythonArrayBytesMax;
        return (workerBytes + 2 * arrayBytes + (1 << 20) - 1) >> 20;
    }

    /// <summary>Returns null if the value is missing or invalid. <see cref="SettingChecks"/> reports errors.</summary>
    static long? ReadNumber(Service service, string setting, long max) =>
        long.TryParse(service.Find(setting)?.Value, out var number) && number > 0 && number <= max ? number : null;
}
