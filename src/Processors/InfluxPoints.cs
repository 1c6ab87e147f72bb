using Pipeline.Contracts;
using Pipeline.Hosting;
using Pipeline.Hosting.Health;
using Pipeline.Operations.Replays.Points;
using Pipeline.Operations.Tenants;
using Pipeline.Processors.Servers;
using Pipeline.Sinks.Influx;

namespace Pipeline.Processors;

/// <summary>Writes points to their tenant's bucket, through InfluxDB's circuit breaker.</summary>
sealed class InfluxPoints(
    InfluxWriter influx,
    TenantPoints tenants,
    [FromKeyedServices(Dependencies.Influx)] Breaker breaker
)
{
    /// <inheritdoc cref="InfluxWriter.WriteAsync(string, ReadOnlyMemory{byte}, CancellationToken)"/>
    public async Task<WrittenPoints> WriteAsync(string tenant, ReadOnlyMemory<byte> lines, CancellationToken stop)
    {
        if (tenant == Topics.DefaultTenant)
            return new(await breaker.RunAsync(s => influx.WriteAsync(lines, s), stop));
        return await tenants.RefusalAsync(tenant, stop) is { } refusal
            ? new(0, refusal)
            : await breaker.RunAsync(s => tenants.WriteAsync(tenant, lines, s), stop);
    }
}

static class InfluxServices
{
    public static void AddInflux(this IServiceCollection services)
    {
        services.AddArea<InfluxOptions>(InfluxOptions.Section);
        services.AddSingleton<PointBuckets>().AddSingleton<PointTroubles>().AddSingleton<TenantPoints>();
        services.AddSingleton<InfluxWriter>().AddSingleton<InfluxPoints>().AddSingleton<IServerStates, InfluxState>();
        services.AddSingleton<PointLookup>().AddSingleton<MissingPointCheck>();
        services.AddDependency(Dependencies.Influx, p => p.GetRequiredService<InfluxWriter>().PingAsync);
    }
}
