using Npgsql;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Postgres.Schema;

public sealed class PanelVariableTests
{
    [Fact]
    public async Task A_list_or_a_variable_that_Grafana_did_not_replace_is_an_error()
    {
        await using var store = await Store.MigratedAsync();
        Task<string> DecodeAsync(string arguments) =>
            store.Database.ValueAsync<string>($"SELECT pipeline.panel_variable({arguments})");

        foreach (
            var arguments in (string[])
                ["'${p:percentencode}'", "'${p:percentencode}', true", "'%7Ba%2Cb%7D'", "'%7Ba%7D'"]
        )
            Assert.Equal(
                PostgresErrorCodes.RaiseException,
                (await Assert.ThrowsAsync<PostgresException>(() => DecodeAsync(arguments))).SqlState
            );
        Assert.Equal("{a}", await DecodeAsync("'%7Ba%7D', true"));
        Assert.Equal("${p}", await DecodeAsync("'%24%7Bp%7D'"));
        Assert.Equal("", await DecodeAsync("'%27%27'"));
    }
}
