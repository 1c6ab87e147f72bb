using Pipeline.Helpers.Connectors;

namespace Pipeline.Features.Tests.Connectors;

[Slow]
public sealed class ConnectorApiTests : IAsyncLifetime
{
    const string Kind = "label-studio",
        Token = LabelStudioServer.Token;

    ConnectedPipeline _pipeline = null!;
    LabelStudioServer _tool = null!;

    public async ValueTask InitializeAsync()
    {
        (_pipeline, _tool) = (await ConnectedPipeline.GetAsync(), await LabelStudioServer.StartAsync());
        _tool.Data.Import(1, 3, "Streets");
        _tool.Data.Label(1);
    }

    public ValueTask DisposeAsync() => _tool.DisposeAsync();

    [Theory]
    [InlineData("""{"kind":"other","url":"URL","token":"TOKEN"}""", "invalid_parameter")]
    [InlineData("""{"kind":"label-studio","url":"URL"}""", "invalid_parameter")]
    [InlineData("""{"kind":"label-studio","url":"127.0.0.1","token":"TOKEN"}""", "invalid_parameter")]
    [InlineData("""{"kind":"label-studio","url":"http://me:TOKEN@127.0.0.1:1","token":"TOKEN"}""", "invalid_parameter")]
    [InlineData("""{"kind":"label-studio","url":"URL?token=TOKEN","token":"TOKEN"}""", "invalid_parameter")]
    [InlineData("""{"kind":"label-studio","url":"URL","token":"TOKEN\nmore"}""", "invalid_parameter")]
    [InlineData("""{"kind":"label-studio","url":"URL","token":"TOKEN","interval_s":0}""", "invalid_parameter")]
    [InlineData("""{"kind":"label-studio","url":"URL","token_file":"token.txt"}""", "malformed_json")]
    [InlineData("""{"kind":"label-studio","url":"URL","token":TOKEN}""", "malformed_json")]
    [InlineData("""{"kind":"label-studio","url":"URL","token":"a.wrong.token"}""", "token_rejected")]
    [InlineData("""{"kind":"label-studio","url":"URL","token":"TOKEN","projects":[9]}""", "no_such_project")]
    public async Task An_invalid_connector_is_not_saved(string body, string code)
    {
        body = body.Replace("URL", $"{_tool.Server.Url}", StringComparison.Ordinal)
            .Replace("TOKEN", Token, StringComparison.Ordinal);
        var response = await _pipeline.SendAsync(HttpMethod.Put, "connectors/invalid", body);
        response.AssertProblem(400, code);
        Assert.DoesNotContain(Token, response.Text, StringComparison.Ordinal);
        (await _pipeline.SendAsync(HttpMethod.Get, "connectors/invalid")).AssertProblem(404, "no_such_connector");
    }

    [Fact]
    public async Task Changing_the_URL_requires_the_token_again_and_the_token_is_never_exposed()
    {
        _tool.IgnoresInclude = true;
        await _pipeline.ConnectAsync("secret", Kind, _tool.Server.Url, Token);
        await using var other = await LabelStudioServer.StartAsync();
        (
            await _pipeline.SendAsync(HttpMethod.Put, "connectors/secret", new { kind = Kind, url = other.Server.Url })
        ).AssertProblem(400, "invalid_parameter");
        Assert.Empty(other.Server.Requests);
        var moved = await _pipeline.SendAsync(
            HttpMethod.Put,
            "connectors/secret?dry_run=true",
            new
            {
                kind = Kind,
                url = other.Server.Url,
                token = Token,
            }
        );
        Assert.Equal("address_changed", moved.Json.GetProperty("warnings")[0].GetProperty("reason").GetString());
        var second = new
        {
            kind = Kind,
            url = other.Server.Url,
            token = Token,
        };
        (await _pipeline.SendAsync(HttpMethod.Put, "connectors/secret", second)).AssertProblem(409, "connector_exists");
        Assert.Contains(
            _tool.Server.Url.Authority,
            $"{await _pipeline.GetAsync("connectors/secret")}",
            StringComparison.Ordinal
        );
        Assert.Equal(200, (await _pipeline.SendAsync(HttpMethod.Put, "connectors/secret?moved=true", second)).Status);
        Assert.Equal(
            200,
            (
                await _pipeline.SendAsync(
                    HttpMethod.Put,
                    "connectors/secret?moved=true",
                    second with
                    {
                        url = _tool.Server.Url,
                    }
                )
            ).Status
        );
        var kept = await _pipeline.SendAsync(
            HttpMethod.Put,
            "connectors/secret",
            new
            {
                kind = Kind,
                url = _tool.Server.Url,
                interval_s = 999,
            }
        );
        Assert.Empty(kept.Json.GetProperty("warnings").EnumerateArray());
        Assert.Equal(999, (await _pipeline.SyncedAsync("secret")).GetProperty("interval_s").GetInt32());

        var audit = $"{await _pipeline.GetAsync("ops/audit")}";
        Assert.Contains(_tool.Server.Url.Authority, audit, StringComparison.Ordinal);
        var row = await _pipeline.Stores.Database.ValueAsync<string>(
            "SELECT c::text || encode(token, 'escape') FROM control.connectors c WHERE name = 'secret'"
        );
        var everything =
            $"{kept.Text} {await _pipeline.GetAsync("connectors")} {audit} {row} {_pipeline.Ingest.Output}";
        Assert.All((string[])[Token, "access-0", LabelStudioServer.DataPassword], secret =>
            Assert.DoesNotContain(secret, everything, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task The_command_connects_lists_syncs_and_removes_and_doctor_reports_problems()
    {
        var file = Path.Combine(_pipeline.Folder, "command-token");
        await File.WriteAllTextAsync(file, Token + "\n");
        string[] connect = ["connect", Kind, "--url", $"{_tool.Server.Url}", "--token-file", file, "--name", "command"];
        await ExpectAsync(0, "1: Streets, 3 tasks, 2 to do", [.. connect, "--dry-run"]);
        await ExpectAsync(1, "no_such_connector", "connect", "sync", "command");
        await ExpectAsync(0, "1 project, 3 tasks, 2 to do", connect);
        await ExpectAsync(0, "\"to_do\": 2", "connect", "list", "--json");

        _tool.ValidToken = "another";
        await ExpectAsync(1, "token_rejected", "connect", "sync", "command");
        await _pipeline.Stores.Database.RowsAsync(
            """UPDATE control.connectors SET last_sync_at = now() - interval '1 day', state = '{"own_work_only":true}' WHERE name = 'command'""",
            _ => 0
        );
        var doctor = await ExpectAsync(1, "connector command is failing", "doctor");
        Assert.Contains("connector command sees only its own work", doctor, StringComparison.Ordinal);
        foreach (var metric in (string[])["failing", "behind", "own_work_only"])
            await Until.DoneAsync(
                metric,
                () => _pipeline.MetricAsync($"pipeline_connector_{metric}", "command"),
                value => value == 1
            );

        _tool.ValidToken = Token;
        await ExpectAsync(0, "\"state\": \"ok\"", "connect", "sync", "command", "--json");
        await ExpectAsync(0, "Removed", "connect", "remove", "command");
        Assert.Equal(2, await _pipeline.ToDoAsync("command:1"));
    }

    async Task<string> ExpectAsync(int exitCode, string text, params string[] arguments)
    {
        var (code, output) = await _pipeline.RunAsync(arguments);
        Assert.True(
            code == exitCode && output.Contains(text, StringComparison.Ordinal),
            $"exit code {code}:\n{output}"
        );
        Assert.DoesNotContain(Token, output, StringComparison.Ordinal);
        return output;
    }
}
