using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Hosting.Settings;
using Pipeline.Operations.Replays.Points;
using Pipeline.Operations.Tenants;
using Pipeline.Processors.Servers;
using Pipeline.Sinks.Influx;

namespace Pipeline.Processors;

/// <summary>Writes points to their tenant's bucket, through InfluxDB's circuit breaker.</summary>
sealed class InfluxPoints(
    InfluxWriter influx,
    TenantPointWriter tenants,
    [FromKeyedServices(Dependencies.Influx)] Breaker breaker
)
{
    /// <inheritdoc cref="InfluxWriter.WriteAsync(string, ReadOnlyMemory{byte}, CancellationToken)"/>
    public async Task<PointWriteResult> WriteAsync(
        string tenant,
        ReadOnlyMemory<byte> lines,
        CancellationToken cancellationToken
    )
    {
        if (tenant == Topics.DefaultTenant)
            return new(await breaker.RunAsync(token => influx.WriteAsync(lines, token), cancellationToken));
        return await tenants.GetSkipReasonAsync(tenant, cancellationToken) is { } skipReason
            ? new(0, skipReason)
            : await breaker.RunAsync(token => tenants.WriteAsync(tenant, lines, token), cancellationToken);
    }
}

static class InfluxServices
{
    public static void AddInflux(this IServiceCollection services)
    {
        services.AddArea<InfluxOptions>(InfluxOptions.Section);
        services.AddSingleton<PointBuckets>().AddSingleton<BucketFailures>().AddSingleton<TenantPointWriter>();
        services
            .AddSingleton<InfluxWriter>()
            .AddSingleton<InfluxPoints>()
            .AddSingleton<IServerStateReader, InfluxStateReader>();
        services.AddSingleton<PointLookup>().AddSingleton<MissingPointCheck>();
        services.AddDependency(Dependencies.Influx, p => p.GetRequiredService<InfluxWriter>().PingAsync);
    }
}
