using System.Text.Json;
using Npgsql;
using Pipeline.Operations.Tenants;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>Any SQL in a tenant's data source can read only that tenant's rows.</summary>
[Collection(nameof(LoadedQuarter))]
[Slow]
public sealed class TenantRoleTests(LoadedQuarter quarter)
{
    /// <summary>Helper functions that read no tenant data.</summary>
    static readonly string[] HelperFunctions =
    [
        "panel_tenant",
        "internal_own",
        "panel_zone",
        "internal_midnight",
        "panel_edges",
        "internal_filled",
        "panel_middle",
        "panel_task_url",
        "panel_jsonb",
        "internal_array",
        "internal_index",
        "panel_number",
        "panel_variable",
        "panel_event_option",
    ];

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_tenant_role_finds_no_ids_of_other_tenants_in_any_view_or_function()
    {
        var role = $"grafana_{Guid.NewGuid():N}";
        var settings = TestServers.PostgresSettings(new Uri(quarter.Pipeline.Database.Uri).AbsolutePath.TrimStart('/'));
        await using var owner = NpgsqlDataSource.Create(settings);
        var password = await new PanelRoles(owner).BindAsync(
            role,
            LoadedQuarter.OtherTenant,
            resetPassword: false,
            Cancellation
        );
        try
        {
            (settings.Username, settings.Password, settings.Pooling) = (role, password, false);
            await using var tenantDataSource = NpgsqlDataSource.Create(settings);
            var ids = await OtherTenantIdsAsync(owner);
            var (views, functions) = (await ViewsAsync(tenantDataSource), await FunctionsAsync(tenantDataSource));
            await using var allTenants = await quarter.Grafana.OpenConnectionAsync(Cancellation);
            // As a control, check that these queries do return other tenants' ids for the Grafana role that sees all
            // tenants.
            foreach (var view in views)
                Assert.True(ids.Overlaps(await TextsAsync(allTenants, Rows(view))), view);
            foreach (
                var before in (string[])
                    ["SELECT", "SET pipeline.tenant = 'default'", "SET ROLE NONE", "SET search_path = public", Leak]
            )
            {
                await using var session = await tenantDataSource.OpenConnectionAsync(Cancellation);
                var seen = new List<string>();
                session.Notice += (_, e) => seen.Add(e.Notice.MessageText);
                await RunAsync(session, before);
                foreach (var view in views)
                {
                    Assert.False(ids.Overlaps(await TextsAsync(session, Rows(view))), $"{before}; {view}");
                    if (before == Leak)
                        await TextsAsync(session, $"{Rows(view)} WHERE pg_temp.seen(v::text)");
                }
                Assert.DoesNotContain(seen, s => s.Contains(LoadedQuarter.Project, StringComparison.Ordinal));
                foreach (var function in functions)
                {
                    await RunAsync(allTenants, $"SET pipeline.tenant = '{LoadedQuarter.OtherTenant}'");
                    var expected = await TextAsync(allTenants, function);
                    Assert.Equal(expected, await TextAsync(session, function));
                    await RunAsync(allTenants, "RESET pipeline.tenant");
                    Assert.NotEqual(expected, await TextAsync(allTenants, function));
                }
            }
            await AssertDeniedAsync(tenantDataSource, "SET ROLE pipeline_grafana");
            await AssertDeniedAsync(tenantDataSource, "SET SESSION AUTHORIZATION pipeline_grafana");
            await AssertDeniedAsync(tenantDataSource, "UPDATE control.panel_roles SET tenant = 'default'");
            await AssertDeniedAsync(tenantDataSource, "SELECT amount FROM control.pay_rates");
            await AssertDeniedAsync(tenantDataSource, "SELECT rate FROM control.pay_lines");
            await AssertDeniedAsync(tenantDataSource, "SELECT * FROM pipeline.members");
            await AssertDeniedAsync(tenantDataSource, "SELECT * FROM rev_1.members");
            await AssertOnlyOwnEventsAsync(tenantDataSource);
        }
        finally
        {
            await quarter.Pipeline.Database.DropRoleAsync(role);
        }
    }

    static async Task AssertOnlyOwnEventsAsync(NpgsqlDataSource tenantDataSource)
    {
        const string sensors = $"""
            SELECT to_jsonb(part) FROM pipeline.panel_event_series(
                '2026-07-01Z', '2026-10-01Z', 'window', 'UTC', '{EventPanelTests.Name}', '', ARRAY['data.sensor'])
            """;
        const string privileges = """
            SELECT DISTINCT to_jsonb(has_function_privilege(oid, 'EXECUTE')::text) FROM pg_proc
            WHERE proname LIKE 'internal_event_%'
            """;
        await using var session = await tenantDataSource.OpenConnectionAsync(Cancellation);
        Assert.Equal([EventPanelTests.TheirSensor], await TextsAsync(session, sensors));
        Assert.Equal(["false"], await TextsAsync(session, privileges));
        await AssertDeniedAsync(
            tenantDataSource,
            "SELECT pipeline.internal_event_fields('default', now(), now(), '{9}', NULL, '{}', 1)"
        );
        await AssertDeniedAsync(tenantDataSource, "SELECT * FROM rev_1.event_blocks");
    }

    /// <summary>
    /// A user-defined function that is so cheap that the planner would prefer to run it before the tenant filter.
    /// </summary>
    const string Leak = """
        CREATE FUNCTION pg_temp.seen(line text) RETURNS boolean LANGUAGE plpgsql COST 0.0001 AS $$ BEGIN RAISE NOTICE '%', line; RETURN true; END $$
        """;

    static async Task<HashSet<string>> OtherTenantIdsAsync(NpgsqlDataSource owner)
    {
        await using var connection = await owner.OpenConnectionAsync(Cancellation);
        return
        [
            .. await TextsAsync(
                connection,
                $"""
                SELECT to_jsonb(id) FROM (SELECT tenant AS id FROM rev_1.members UNION SELECT project_id FROM rev_1.members UNION SELECT user_id FROM rev_1.members) AS ids
                WHERE id NOT IN (SELECT unnest(ARRAY[tenant, project_id, user_id]) FROM rev_1.members WHERE tenant = '{LoadedQuarter.OtherTenant}')
                """
            ),
        ];
    }

    /// <summary>Lists every relation that the role can read, so that new views are tested automatically.</summary>
    static async Task<List<string>> ViewsAsync(NpgsqlDataSource tenantDataSource)
    {
        await using var session = await tenantDataSource.OpenConnectionAsync(Cancellation);
        return await TextsAsync(
            session,
            "SELECT to_jsonb(relname) FROM pg_class WHERE relnamespace = 'pipeline'::regnamespace AND relkind IN ('v', 'r', 'm') AND has_table_privilege(oid, 'SELECT')"
        );
    }

    static string Rows(string view) => $"SELECT to_jsonb(v) FROM pipeline.{view} AS v";

    /// <summary>Builds a call for every function that reads tenant data.</summary>
    static async Task<List<string>> FunctionsAsync(NpgsqlDataSource tenantDataSource)
    {
        await using var command = tenantDataSource.CreateCommand(
            "SELECT proname::text, proargnames[1:pronargs] FROM pg_proc WHERE pronamespace = 'pipeline'::regnamespace AND has_function_privilege(oid, 'EXECUTE')"
        );
        await using var reader = await command.ExecuteReaderAsync(Cancellation);
        var calls = new List<string>();
        while (await reader.ReadAsync(Cancellation))
            if (!HelperFunctions.Contains(reader.GetString(0)))
                calls.Add(
                    $"{reader.GetString(0)}({string.Join(", ", reader.GetFieldValue<string[]>(1).Select(Value))})"
                );
        return calls;
    }

    static async Task<string> TextAsync(NpgsqlConnection session, string function)
    {
        await using var command = new NpgsqlCommand(
            $"SELECT coalesce(string_agg(v::text, ';' ORDER BY v::text), '') FROM pipeline.{function} AS v",
            session
        );
        return (string)(await command.ExecuteScalarAsync(Cancellation))!;
    }

    static string Value(string argument) =>
        argument switch
        {
            "p_from" => "'2026-07-01Z'",
            "p_to" => "'2026-10-01Z'",
            "p_bucket" => "'window'",
            "p_zone" => "'UTC'",
            "p_split" => "'project'",
            "p_name" => $"'{EventPanelTests.Name}'",
            "p_value" => "'data.points'",
            "p_group_by" => "'{data.sensor}'",
            "p_filters" => "'{}'",
            "p_conditions" or "p_share" => "'{data.points>0}'",
            "p_distinct" => "'user_id'",
            "p_project" or "p_person" or "p_tool" or "p_type" => "''",
            "p_groups" or "p_fields" => "100",
            "p_top_by" => "'count'",
            _ => throw new InvalidOperationException($"{argument}: add a test value for this argument here"),
        };

    /// <summary>Returns the string values of all rows.</summary>
    static async Task<List<string>> TextsAsync(NpgsqlConnection session, string sql)
    {
        await using var command = new NpgsqlCommand(sql, session);
        await using var reader = await command.ExecuteReaderAsync(Cancellation);
        var texts = new List<string>();
        while (await reader.ReadAsync(Cancellation))
        {
            using var json = JsonDocument.Parse(reader.GetString(0));
            texts.AddRange(
                json.RootElement.ValueKind == JsonValueKind.Object
                    ? json
                        .RootElement.EnumerateObject()
                        .Where(p => p.Value.ValueKind == JsonValueKind.String)
                        .Select(p => p.Value.GetString()!)
                    : [json.RootElement.GetString()!]
            );
        }
        return texts;
    }

    static async Task RunAsync(NpgsqlConnection session, string sql)
    {
        await using var command = new NpgsqlCommand(sql, session);
        await command.ExecuteNonQueryAsync(Cancellation);
    }

    static async Task AssertDeniedAsync(NpgsqlDataSource tenantDataSource, string sql)
    {
        await using var command = tenantDataSource.CreateCommand(sql);
        var exception = await Assert.ThrowsAsync<PostgresException>(() => command.ExecuteNonQueryAsync(Cancellation));
        Assert.Equal(PostgresErrorCodes.InsufficientPrivilege, exception.SqlState);
    }
}
