namespace Pipeline.Benchmarks.Postgres;

/// <summary>One build of <c>events-postgres</c> that stores a backlog in a new database.</summary>
/// <param name="Rate">Events per second until the last one is committed.</param>
/// <param name="ProcessUs">CPU time per event, from the start of the process until the task follower has read all.</param>
/// <param name="PostgresUs">The same for PostgreSQL.</param>
sealed record ProcessorRun(
    double Rate,
    double ProcessUs,
    double PostgresUs,
    double WalBytes,
    double DiskBytes,
    double PeakMiB
)
{
    public const string UnfollowedSql = """
        SELECT count(*) FROM rev_1.offsets o LEFT JOIN rev_1.followed_logs f USING (log_id)
        WHERE o.next_offset > coalesce(f.next_offset, o.first_offset)
        """;

    const string DiskSql = """
        SELECT sum(pg_total_relation_size(oid))::bigint FROM pg_class
        WHERE relkind = 'r' AND relnamespace = 'rev_1'::regnamespace
        """;

    public double CpuUs => ProcessUs + PostgresUs;

    /// <param name="onProgress">Gets the number of stored events, ten times a second.</param>
    public static async Task<ProcessorRun> MeasureAsync(Servers build, Backlog backlog, Action<long>? onProgress = null)
    {
        await using var database = await BenchDatabase.CreateAsync(build);
        var (cpuBefore, walBefore) = (await database.CpuSecondsAsync(), await database.WalBytesAsync());
        await using var host = HostProcess.Ours(
            build,
            "Processors",
            new()
            {
                ["Pipeline__Kafka__EventTopics__0__Name"] = backlog.Topic,
                ["Pipeline__Kafka__GroupPrefix"] = $"{Guid.NewGuid():N}.",
                ["Pipeline__Postgres__ConnectionString"] = database.Uri,
                ["Pipeline__Processors__Roles"] = "events-postgres",
            }
        );
        var progress = new Progress();
        var peakMiB = 0.0;
        for (long stored = 0; stored < backlog.Count || await database.CountAsync(UnfollowedSql) > 0; )
        {
            if (stored < backlog.Count && !progress.Alive)
                throw new InvalidOperationException($"Stopped at {stored} of {backlog.Count}:\n{host.LastLines}");
            await Task.Delay(100);
            progress.Note(stored = await Progress.StoredAsync(database.Source));
            onProgress?.Invoke(stored);
            peakMiB = Math.Max(peakMiB, host.ResidentMiB);
        }
        double events = backlog.Count;
        var run = new ProcessorRun(
            progress.Rate,
            host.Cpu.TotalMicroseconds / events,
            (await database.CpuSecondsAsync() - cpuBefore) * 1e6 / events,
            (await database.WalBytesAsync() - walBefore) / events,
            await database.CountAsync(DiskSql) / events,
            peakMiB
        );
        var rows = await database.CountAsync("SELECT count(*) FROM pipeline.events");
        return rows == backlog.Count
            ? run
            : throw new InvalidOperationException($"{rows} rows were stored for {backlog.Count} events.");
    }

    public override string ToString() =>
        $"{Rate:N0} events/s, CPU {ProcessUs:N1} + {PostgresUs:N1} µs, WAL {WalBytes:N0} B, disk {DiskBytes:N0} B, {PeakMiB:N0} MiB";
}
