using Pipeline.Hosting.Settings;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Errors;

public sealed class HiddenPasswordTests
{
    const string Address = "postgres://ada:hunter2@127.0.0.1:1/db";

    [Theory]
    [InlineData(Address)]
    // In these, the user's name can be taken for the host.
    [InlineData("postgres://localhost:1/hunter2@127.0.0.1:1/db")]
    [InlineData("postgres://localhost:1?hunter2@127.0.0.1:1/db?sslmode=require")]
    [InlineData("postgres://localhost:$hunter2/db")]
    [InlineData("postgres://127.0.0.1:1/db&password=hunter2")]
    [InlineData("postgre://ada:hunter2@127.0.0.1:1/db?sslmode=require")]
    [InlineData("ada:hunter2@127.0.0.1:1")]
    [InlineData("host=127.0.0.1 port=1 password=hunter2")]
    [InlineData("Host=127.0.0.1;Password=a;hunter2;Port=1")]
    [InlineData("Host=127.0.0.1;Port=1 Password=hunter2")]
    public async Task A_connection_string_that_does_not_work_is_not_repeated(string text)
    {
        await AssertHiddenAsync("demo", "--postgres", text);
        await AssertHiddenAsync("keys", "init", $"--Pipeline:Postgres:ConnectionString={text}");
    }

    [Theory]
    [InlineData("demo", Address)]
    [InlineData("demo", $"--postgress={Address}")]
    [InlineData("demo", "--port", Address)]
    [InlineData("demo", "Host=127.0.0.1;Password=a hunter2")]
    [InlineData("demo", "Host=127.0.0.1:1;Password=a@hunter2")]
    [InlineData("demo", "postgres://127.0.0.1:1/db?password=a@hunter2")]
    [InlineData("demo", "--password", "hunter2")]
    [InlineData("lag", "--api-key=hunter2")]
    [InlineData("doctor", "--Pipeline:Influx:Token", "hunter2")]
    [InlineData("deemo", "--postgres", Address)]
    [InlineData("migrate", Address)]
    [InlineData("import", Address)]
    [InlineData("deploy", "check", Address)]
    [InlineData("ingest", "--validate", $"--urls={Address}")]
    [InlineData("ingest", "--validate", $"--Pipeline:Analysis:Engines:0={Address}")]
    [InlineData("ingest", "--validate", $"--Pipeline:Postgres:ConnectionString_FILE={Address}")]
    [InlineData("demo", $"--Pipeline:Postgres:ConnectionString_FILE={Address}")]
    public Task An_argument_in_the_wrong_place_is_shown_without_its_password(params string[] args) =>
        AssertHiddenAsync(args);

    [Theory]
    [InlineData("'amqp://localhost:1/b@c d@localhost/x' is wrong.", "'amqp://localhost:***@localhost/x' is wrong.")]
    [InlineData("ada:secret@host", "ada:***@host")]
    [InlineData("Unknown: 'Host=db;Password=a;b'.", "Unknown: 'Host=db;Password=***'.")]
    [InlineData("Expected amqp://user:password@localhost:5672/vhost.", null)]
    [InlineData("Cannot reach postgres://ada@localhost:5432/db. Set Pipeline:Auth:Mode=Keys.", null)]
    [InlineData("Unknown user: ada@example.org", null)]
    public void The_rest_of_an_error_is_kept(string error, string? shown) =>
        Assert.Equal(shown ?? error, Passwords.Hide(error));

    static async Task AssertHiddenAsync(params string[] args)
    {
        var (exitCode, output, errors) = await PipelineCommand.RunAsync(args, [("INGEST_URL", "http://127.0.0.1:1")]);
        Assert.NotEqual(0, exitCode);
        Assert.NotEmpty(errors);
        Assert.False($"{output}{errors}".Contains("hunter2"), $"pipeline {string.Join(' ', args)}:\n{errors}{output}");
    }
}
