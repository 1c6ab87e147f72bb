using Npgsql;
using Pipeline.Cli.Hosts;
using Pipeline.Operations.Replays.Points;
using Pipeline.Operations.Tenants;
using Pipeline.Sinks.Influx;

namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline tenants</c>: manages PostgreSQL roles, InfluxDB buckets and Grafana data sources.</summary>
static class TenantCommands
{
    const string Application = "pipeline-tenants";

    static readonly Argument<string> Tenant = new("TENANT")
    {
        Description = "The tenant's name, as used in keys and topic settings",
    };

    static readonly Option<bool> NewPassword = new("--new-password")
    {
        Description = "Generate a new password even if the role has one. The old password stops working",
    };

    public static Command Create(HostSettings settings) =>
        new("tenants", "Sets up separate Grafana data sources for tenants. Uses the hosts' settings")
        {
            Subcommands = { CreateAdd(settings), CreateList(settings), CreateRewrite(settings) },
        };

    static Command CreateAdd(HostSettings settings)
    {
        var add = new Command(
            "add",
            "Creates a PostgreSQL role and an InfluxDB bucket for one tenant and prints the Grafana data sources. Example: pipeline tenants add acme > acme.yaml"
        )
        {
            Arguments = { Tenant },
            Options = { NewPassword },
        };
        add.SetAction(
            async (parsed, cancellationToken) =>
            {
                var tenant = parsed.GetValue(Tenant)!;
                if (ValidateName(tenant) is { } error)
                {
                    Console.Error.WriteLine($"pipeline: {error}");
                    return CommandLine.UsageError;
                }
                if (!settings.TryReadInflux(out var influx))
                    return CommandLine.UsageError;
                return await settings.WithDatabaseAsync(Application, async hostDb =>
                {
                    var entry = await hostDb.Audit.RecordAsync(
                        HostDatabase.CreateAuditEntry($"tenants add {tenant}"),
                        cancellationToken
                    );
                    var exitCode = await AddAsync(
                        hostDb.Source,
                        influx,
                        tenant,
                        parsed.GetValue(NewPassword),
                        cancellationToken
                    );
                    if (exitCode == CommandLine.Success)
                        await hostDb.RecordSuccessAsync(entry);
                    return exitCode;
                });
            }
        );
        return add;
    }

    static string? ValidateName(string tenant) =>
        tenant is Topics.DefaultTenant ? $"tenant {tenant} already has its data sources in ops/grafana/provisioning"
        : tenant.Length is 0 or > EventLimits.KeyCharactersMax || tenant.Any(char.IsControl) || tenant == "*"
            ? $"a tenant's name must have 1 to {EventLimits.KeyCharactersMax} characters, must not contain control characters, and must not be *"
        : null;

    static async Task<int> AddAsync(
        NpgsqlDataSource database,
        InfluxOptions? influx,
        string tenant,
        bool resetPassword,
        CancellationToken cancellationToken
    )
    {
        var sources = new GrafanaSources(tenant);
        var password = await new PanelRoles(database).BindAsync(sources.Role, tenant, resetPassword, cancellationToken);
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
            return CommandLine.Success;
        try
        {
            return await AddBucketAsync(database, influx, tenant, password is null ? null : sources, cancellationToken);
        }
        catch (InfluxUnavailableException e)
        {
            Console.Error.WriteLine(
                $"pipeline: InfluxDB is unavailable: {e.Message}. The tenant's bucket will be created when its first point is written{(influx.Api == InfluxApi.V1 ? "" : ". To get a token for Grafana, run this command again with --new-password")}"
            );
            return CommandLine.NoResponse;
        }
    }

    /// <param name="sources">Null if Grafana already has a token.</param>
    static async Task<int> AddBucketAsync(
        NpgsqlDataSource database,
        InfluxOptions influx,
        string tenant,
        GrafanaSources? sources,
        CancellationToken cancellationToken
    )
    {
        using var writer = new InfluxWriter(influx);
        var error = (await new PointBuckets(database).AddAsync(tenant, cancellationToken)).Contains(tenant)
            ? await writer.EnsureBucketAsync(tenant, cancellationToken)
            : $"{PointBuckets.TenantsMax} tenants already have an InfluxDB bucket, which is the limit";
        if (error is not null)
        {
            Console.Error.WriteLine($"pipeline: {error}");
            return CommandLine.Failure;
        }
        if (sources is null || influx.Api == InfluxApi.V1)
            return CommandLine.Success;
        Console.Error.WriteLine(
            await writer.CreateReadTokenAsync(tenant, cancellationToken) is { } token
                ? $"{sources.TokenVariable}={token}"
                : $"InfluxDB did not let Pipeline create a token. Set {sources.TokenVariable} to a token that can read only the bucket {influx.GetBucket(tenant)}"
        );
        return CommandLine.Success;
    }

    static Command CreateList(HostSettings settings)
    {
        var list = new Command("list", "Lists the tenants with their PostgreSQL roles and InfluxDB buckets")
        {
            Options = { Listing.Json },
        };
        list.SetAction(
            async (parsed, cancellationToken) =>
                settings.TryReadInflux(out var influx) ? await settings.WithDatabaseAsync(Application, async hostDb =>
                    {
                        var tenants = await new PanelRoles(hostDb.Source).ListAsync(cancellationToken);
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
                                                ? influx?.GetBucket(t.Tenant)
                                                : null,
                                    }
                            ),
                            ("tenant", "tenant"),
                            ("role", "role"),
                            ("bucket", "bucket")
                        );
                        return CommandLine.Success;
                    }) : CommandLine.UsageError
        );
        return list;
    }

    static Command CreateRewrite(HostSettings settings)
    {
        var rewrite = new Command(
            "rewrite",
            "Rewrites all InfluxDB points from the events in PostgreSQL, each into its tenant's bucket"
        );
        rewrite.SetAction((_, cancellationToken) => settings.WithDatabaseAsync(Application, async hostDb =>
                {
                    var entry = await hostDb.Audit.RecordAsync(
                        HostDatabase.CreateAuditEntry("tenants rewrite"),
                        cancellationToken
                    );
                    await PointRewrites.RequestAsync(hostDb.Source, cancellationToken);
                    await hostDb.RecordSuccessAsync(entry);
                    Console.WriteLine(
                        "Processors with the events-influx role will start the rewrite shortly. It spares the points of other programs, "
                            + "and pipeline doctor reports if outdated points remain among them. After a promotion, pipeline replay list shows the progress."
                    );
                    return CommandLine.Success;
                }));
        return rewrite;
    }
}
