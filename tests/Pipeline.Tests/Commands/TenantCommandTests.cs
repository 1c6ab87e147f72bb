using System.Text.Json;
using System.Text.RegularExpressions;
using Npgsql;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Commands;

/// <summary><c>pipeline tenants add</c> gives Grafana access to exactly one tenant.</summary>
[Slow]
public sealed class TenantCommandTests
{
    [Fact]
    public async Task Tenants_add_creates_a_role_a_bucket_and_data_sources_and_is_idempotent()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        var influx = pipeline.Influx!;
        // Roles are server-wide and other test runs may share the server, so the name must be unique.
        var tenant = $"acme, {Guid.NewGuid():N}"[..20];
        var role = $"grafana_acme_2c_20{tenant[6..]}";
        Assert.Equal(0, (await pipeline.CommandAsync("Processors", ["--migrate"])).ExitCode);
        try
        {
            var firstOutput = await RunAsync("tenants", "add", tenant);
            Assert.Contains($"user: \"{role}\"", firstOutput, StringComparison.Ordinal);
            Assert.Contains($"dbName: \"{influx.ForTenant(tenant).Bucket}\"", firstOutput, StringComparison.Ordinal);
            Assert.Contains(await influx.BucketsAsync(), b => b.Name == influx.ForTenant(tenant).Bucket);
            var settings = TestServers.PostgresSettings(new Uri(pipeline.Database.Uri).AbsolutePath.TrimStart('/'));
            (settings.Username, settings.Password, settings.Pooling) = (
                role,
                PrintedSecret(firstOutput, "GRAFANA_PASSWORD"),
                false
            );
            await using var tenantDataSource = NpgsqlDataSource.Create(settings);
            Assert.Equal(tenant, await TenantAsync(tenantDataSource));
            if (!influx.IsV1)
                await AssertReadsOnlyOwnBucketAsync(influx, tenant, PrintedSecret(firstOutput, "INFLUX_TOKEN"));

            var secondOutput = await RunAsync("tenants", "add", tenant);
            Assert.Contains("keeps its password", secondOutput, StringComparison.Ordinal);
            Assert.DoesNotMatch("PIPELINE_[A-Za-z_0-9]+=", secondOutput);
            Assert.Equal(Sources(firstOutput), Sources(secondOutput));
            Assert.Equal(tenant, await TenantAsync(tenantDataSource));

            await RunAsync("tenants", "add", tenant, "--new-password");
            await Assert.ThrowsAsync<PostgresException>(() => TenantAsync(tenantDataSource));

            using var list = JsonDocument.Parse(await RunAsync("tenants", "list", "--json"));
            var listed = Assert.Single(list.RootElement.EnumerateArray());
            Assert.Equal(
                (tenant, role, influx.ForTenant(tenant).Bucket),
                (
                    listed.GetProperty("tenant").GetString(),
                    listed.GetProperty("role").GetString(),
                    listed.GetProperty("bucket").GetString()
                )
            );
            Assert.Equal(2, (await pipeline.CommandAsync("Cli", ["tenants", "add", "default"])).ExitCode);
        }
        finally
        {
            await pipeline.Database.DropRoleAsync(role);
        }

        async Task<string> RunAsync(params string[] words)
        {
            var (code, output) = await pipeline.CommandAsync("Cli", words);
            Assert.True(code == 0, output);
            // Each line of output starts with a timestamp.
            return string.Join('\n', output.Split('\n').Select(l => l.TrimStart().Split(' ', 2)[^1]));
        }
    }

    static string PrintedSecret(string output, string variable) =>
        Regex.Match(output, $"PIPELINE_{variable}_[A-Za-z_0-9]+=(\\S+)").Groups[1].Value;

    /// <summary>
    /// Returns only the data source file. The one-time secrets go to another stream, which is interleaved with it here.
    /// </summary>
    static string Sources(string output) =>
        string.Join(
            '\n',
            output.Split('\n').Where(l => l.StartsWith(' ') || l.StartsWith("apiVersion", StringComparison.Ordinal))
        );

    static async Task<string> TenantAsync(NpgsqlDataSource tenantDataSource)
    {
        await using var command = tenantDataSource.CreateCommand("SELECT pipeline.panel_tenant()");
        return (string)(await command.ExecuteScalarAsync(TestContext.Current.CancellationToken))!;
    }

    static async Task AssertReadsOnlyOwnBucketAsync(InfluxStore influx, string tenant, string token)
    {
        await influx.WriteAsync("efficiency_events,user_id=d count=1i 1714521600000000000");
        await influx.ForTenant(tenant).WriteAsync("efficiency_events,user_id=a count=1i 1714521600000000000");
        Assert.Contains("\"a\"", await QueryAsync(influx.ForTenant(tenant).Bucket), StringComparison.Ordinal);
        Assert.DoesNotContain("\"d\"", await QueryAsync(influx.Bucket), StringComparison.Ordinal);

        async Task<string> QueryAsync(string bucket)
        {
            const string Query = "SELECT count, user_id FROM efficiency_events";
            using var request = new HttpRequestMessage(
                HttpMethod.Get,
                new Uri(influx.Url, $"query?db={Uri.EscapeDataString(bucket)}&q={Uri.EscapeDataString(Query)}")
            );
            request.Headers.Authorization = new("Token", token);
            using var response = await PipelineUnderTest.Http.SendAsync(request);
            return await response.Content.ReadAsStringAsync();
        }
    }
}
