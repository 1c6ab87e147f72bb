using Pipeline.Hosting.Lifetime;

namespace Pipeline.Unit.Tests.Hosting;

public sealed class HostCommandsTests
{
    static readonly HostCommands Commands = new("host", [new("--accept", "WHAT", "accepts it")]);

    [Theory]
    [InlineData("")]
    [InlineData("--validate")]
    [InlineData("--urls=http://127.0.0.1:0 --validate")]
    [InlineData("--urls http://127.0.0.1:0")]
    [InlineData("/urls http://127.0.0.1:0")]
    [InlineData("urls=http://127.0.0.1:0 Logging:LogLevel:Default=Debug")]
    [InlineData("--accept anything at all --whatever")]
    public void Known_commands_and_settings_are_accepted(string line) => Assert.Null(Commands.Unknown(Words(line)));

    [Theory]
    [InlineData("start", "start")]
    [InlineData("--urls=x start", "start")]
    [InlineData("--urls x start", "start")]
    [InlineData("--verbose", "--verbose")]
    [InlineData("--validate --verbose", "--verbose")]
    [InlineData("--verbose --validate", "--verbose")]
    [InlineData("-v", "-v")]
    [InlineData("-v=1", "-v=1")]
    [InlineData("--urls=x --accept", "--accept")]
    public void An_argument_that_the_configuration_would_ignore_is_reported(string line, string unknown) =>
        Assert.Equal(unknown, Commands.Unknown(Words(line)));

    static string[] Words(string line) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
