using System.Text.Json;
using System.Text.RegularExpressions;
using Npgsql;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Commands;

/// <summary>What <c>pipeline tenants add</c> makes lets Grafana in, to one tenant.</summary>
[Slow]
public sealed class TenantCommandTests
{
    [Fact]
    public async Task A_tenant_gets_a_role_a_bucket_and_Grafanas_data_sources_and_a_second_call_changes_nothing()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        var influx = pipeline.Influx!;
        // A role is the whole server's, and other runs may be at it.
        var tenant = $"acme, {Guid.NewGuid():N}"[..20];
        var role = $"grafana_acme_2c_20{tenant[6..]}";
        Assert.Equal(0, (await pipeline.CommandAsync("Processors", ["--migrate"])).ExitCode);
        try
        {
            var made = await DoneAsync("tenants", "add", tenant);
            Assert.Contains($"user: \"{role}\"", made, StringComparison.Ordinal);
            Assert.Contains($"dbName: \"{influx.Of(tenant).Bucket}\"", made, StringComparison.Ordinal);
            Assert.Contains(await influx.BucketsAsync(), b => b.Name == influx.Of(tenant).Bucket);
            var settings = TestServers.PostgresSettings(new Uri(pipeline.Database.Uri).AbsolutePath.TrimStart('/'));
            (settings.Username, settings.Password, settings.Pooling) = (role, Told(made, "GRAFANA_PASSWORD"), false);
            await using var theirs = NpgsqlDataSource.Create(settings);
            Assert.Equal(tenant, await TenantAsync(theirs));
            if (!influx.IsV1)
                await ReadsItsBucketAloneAsync(influx, tenant, Told(made, "INFLUX_TOKEN"));

            var again = await DoneAsync("tenants", "add", tenant);
            Assert.Contains("keeps its password", again, StringComparison.Ordinal);
            Assert.DoesNotMatch("PIPELINE_[A-Za-z_0-9]+=", again);
            Assert.Equal(Sources(made), Sources(again));
            Assert.Equal(tenant, await TenantAsync(theirs));

            await DoneAsync("tenants", "add", tenant, "--new-password");
            await Assert.ThrowsAsync<PostgresException>(() => TenantAsync(theirs));

            using var list = JsonDocument.Parse(await DoneAsync("tenants", "list", "--json"));
            var listed = Assert.Single(list.RootElement.EnumerateArray());
            Assert.Equal(
                (tenant, role, influx.Of(tenant).Bucket),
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

        async Task<string> DoneAsync(params string[] words)
        {
            var (code, output) = await pipeline.CommandAsync("Cli", words);
            Assert.True(code == 0, output);
            // Each line begins with its time.
            return string.Join('\n', output.Split('\n').Select(l => l.TrimStart().Split(' ', 2)[^1]));
        }
    }

    static string Told(string output, string variable) =>
        Regex.Match(output, $"PIPELINE_{variable}_[A-Za-z_0-9]+=(\\S+)").Groups[1].Value;

    /// <summary>The file alone: what is told once goes another way, and comes in between here.</summary>
    static string Sources(string output) =>
        string.Join(
            '\n',
            output.Split('\n').Where(l => l.StartsWith(' ') || l.StartsWith("apiVersion", StringComparison.Ordinal))
        );

    static async Task<string> TenantAsync(NpgsqlDataSource theirs)
    {
        await using var command = theirs.CreateCommand("SELECT pipeline.panel_tenant()");
        return (string)(await command.ExecuteScalarAsync(TestContext.Current.CancellationToken))!;
    }

    static async Task ReadsItsBucketAloneAsync(InfluxStore influx, string tenant, string token)
    {
        await influx.WriteAsync("efficiency_events,user_id=d count=1i 1714521600000000000");
        await influx.Of(tenant).WriteAsync("efficiency_events,user_id=a count=1i 1714521600000000000");
        Assert.Contains("\"a\"", await AskAsync(influx.Of(tenant).Bucket), StringComparison.Ordinal);
        Assert.DoesNotContain("\"d\"", await AskAsync(influx.Bucket), StringComparison.Ordinal);

        async Task<string> AskAsync(string bucket)
        {
            const string Query = "SELECT count, user_id FROM efficiency_events";
            using var request = new HttpRequestMessage(
                HttpMethod.Get,
                new Uri(influx.Url, $"query?db={Uri.EscapeDataString(bucket)}&q={Uri.EscapeDataString(Query)}")
            );
            request.Headers.Authorization = new("Token", token);
            using var answer = await PipelineUnderTest.Http.SendAsync(request);
            return await answer.Content.ReadAsStringAsync();
        }
    }
}
