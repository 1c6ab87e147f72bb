using System.CommandLine;
using System.Text.Json.Nodes;
using Npgsql;
using Pipeline.Cli.Hosts;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Operations.Replays.Points;
using Pipeline.Operations.Tenants;
using Pipeline.Sinks.Influx;

namespace Pipeline.Cli.Commands;

/// <summary>
/// <c>pipeline tenants</c>: manages each tenant's PostgreSQL role, InfluxDB bucket and Grafana data sources.
/// </summary>
static class TenantCommands
{
    const string Application = "pipeline-tenants";

    static readonly Argument<string> Tenant = new("TENANT")
    {
        Description = "The tenant's name, as used in keys and topic settings",
    };

    static readonly Option<bool> Anew = new("--new-password")
    {
        Description = "Generate a new password even if the role has one. The old password stops working",
    };

    public static Command Make(HostSettings settings) =>
        new("tenants", "Sets up separate Grafana data sources for tenants. Uses the hosts' settings")
        {
            Subcommands = { MakeAdd(settings), MakeList(settings), MakeRewrite(settings) },
        };

    static Command MakeAdd(HostSettings settings)
    {
        var add = new Command(
            "add",
            "Creates a PostgreSQL role and an InfluxDB bucket for one tenant and prints the Grafana data sources. Example: pipeline tenants add acme > acme.yaml"
        )
        {
            Arguments = { Tenant },
            Options = { Anew },
        };
        add.SetAction(
            async (parsed, stop) =>
            {
                var tenant = parsed.GetValue(Tenant)!;
                if (Wrong(tenant) is { } wrong)
                {
                    Console.Error.WriteLine($"pipeline: {wrong}");
                    return CommandLine.WrongUsage;
                }
                if (!settings.TryReadInflux(out var influx))
                    return CommandLine.WrongUsage;
                return await settings.AskPostgresAsync(Application, async host =>
                {
                    var entry = await host.Audit.RecordAsync(HostDatabase.Entry($"tenants add {tenant}"), stop);
                    var code = await AddAsync(host.Source, influx, tenant, parsed.GetValue(Anew), stop);
                    // If the command failed, its audit entry gets no outcome.
                    if (code == CommandLine.Done)
                        await host.EndAsync(entry);
                    return code;
                });
            }
        );
        return add;
    }

    static string? Wrong(string tenant) =>
        tenant is Topics.DefaultTenant ? $"tenant {tenant} already has its data sources in ops/grafana/provisioning"
        : tenant.Length is 0 or > EventLimits.KeyCharactersMax || tenant.Any(char.IsControl) || tenant == "*"
            ? $"a tenant's name must have 1 to {EventLimits.KeyCharactersMax} characters, must not contain control characters, and must not be *"
        : null;

    static async Task<int> AddAsync(
        NpgsqlDataSource database,
        InfluxOptions? influx,
        string tenant,
        bool anew,
        CancellationToken stop
    )
    {
        var sources = new GrafanaSources(tenant);
        var password = await new PanelRoles(database).BindAsync(sources.Role, tenant, anew, stop);
        if (password is null)
            Console.Error.WriteLine($"Role {sources.Role} keeps its password.");
        else
        {
            Console.Error.WriteLine(
                "Add the following to Grafana's environment. Save it now, because it won't be shown again:"
            );
            Console.Error.WriteLine($"{sources.PasswordVariable}={password}");
        }
        Console.WriteLine(sources.ToYaml(influx));
        if (influx is null)
            return CommandLine.Done;
        try
        {
            return await AddBucketAsync(database, influx, tenant, password is null ? null : sources, stop);
        }
        catch (InfluxUnavailableException e)
        {
            Console.Error.WriteLine(
                $"pipeline: InfluxDB is unavailable: {e.Message}. The tenant's bucket will be created when its first point is written{(influx.Api == InfluxApi.V1 ? "" : ". To get a token for Grafana, run this command again with --new-password")}"
            );
            return CommandLine.NoAnswer;
        }
    }

    /// <param name="sources">Null if Grafana already has a token.</param>
    static async Task<int> AddBucketAsync(
        NpgsqlDataSource database,
        InfluxOptions influx,
        string tenant,
        GrafanaSources? sources,
        CancellationToken stop
    )
    {
        using var writer = new InfluxWriter(influx);
        var refusal = (await new PointBuckets(database).AddAsync(tenant, stop)).Contains(tenant)
            ? await writer.MakeBucketAsync(tenant, stop)
            : $"{PointBuckets.TenantsMax} tenants already have an InfluxDB bucket, which is the limit";
        if (refusal is not null)
        {
            Console.Error.WriteLine($"pipeline: {refusal}");
            return CommandLine.Refused;
        }
        if (sources is null || influx.Api == InfluxApi.V1)
            return CommandLine.Done;
        Console.Error.WriteLine(
            await writer.MakeReaderAsync(tenant, stop) is { } token
                ? $"{sources.TokenVariable}={token}"
                : $"InfluxDB did not let Pipeline create a token. Set {sources.TokenVariable} to a token that can read only the bucket {influx.BucketOf(tenant)}"
        );
        return CommandLine.Done;
    }

    static Command MakeList(HostSettings settings)
    {
        var list = new Command("list", "Lists the tenants with their PostgreSQL roles and InfluxDB buckets")
        {
            Options = { Listing.Json },
        };
        list.SetAction(
            async (parsed, stop) =>
                settings.TryReadInflux(out var influx) ? await settings.AskPostgresAsync(Application, async host =>
                    {
                        var tenants = await new PanelRoles(host.Source).ListAsync(stop);
                        Listing.Write(
                            parsed,
                            tenants.Select(t =>
                                (JsonNode)
                                    new JsonObject
                                    {
                                        ["tenant"] = t.Tenant,
                                        ["role"] = t.Role,
                                        ["bucket"] =
                                            t.HasBucket || t.Tenant == Topics.DefaultTenant
                                                ? influx?.BucketOf(t.Tenant)
                                                : null,
                                    }
                            ),
                            ("tenant", "tenant"),
                            ("role", "role"),
                            ("bucket", "bucket")
                        );
                        return CommandLine.Done;
                    }) : CommandLine.WrongUsage
        );
        return list;
    }

    static Command MakeRewrite(HostSettings settings)
    {
        var rewrite = new Command(
            "rewrite",
            "Rewrites all InfluxDB points from the events in PostgreSQL, each into its tenant's bucket"
        );
        rewrite.SetAction((_, stop) => settings.AskPostgresAsync(Application, async host =>
                {
                    var entry = await host.Audit.RecordAsync(HostDatabase.Entry("tenants rewrite"), stop);
                    await PointRewrites.RequestAsync(host.Source, stop);
                    await host.EndAsync(entry);
                    Console.WriteLine(
                        "Processors with the events-influx role will start the rewrite shortly. Run pipeline replay list to see the progress."
                    );
                    return CommandLine.Done;
                }));
        return rewrite;
    }
}
