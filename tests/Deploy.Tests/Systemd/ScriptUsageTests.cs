using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Systemd;

/// <summary>The help and usage errors that the scripts print before they change the machine.</summary>
public sealed class ScriptUsageTests
{
    [Theory]
    [InlineData("setup-user --help", 0, "Usage: sudo setup-user")]
    [InlineData("deploy --help", 0, "--remote-host HOST")]
    [InlineData("manage-service --help", 0, "health")]
    [InlineData("restore --help", 0, "FILE.dump")]
    [InlineData("setup-user alice", 2, "Unknown argument 'alice'")]
    [InlineData("deploy", 2, "Name the archive")]
    [InlineData("deploy missing.tar.gz", 2, "'missing.tar.gz' is not a file")]
    [InlineData("deploy --enable-remot", 2, "Unknown option '--enable-remot'")]
    [InlineData("deploy --enable-remote --disable-remote", 2, "only one of")]
    [InlineData("deploy --layout=both", 2, "must be all or separate")]
    [InlineData("deploy --drop-ins LICENSE", 2, "not a folder")]
    [InlineData("deploy --timeout 1m", 2, "number of seconds")]
    [InlineData("deploy --remote-host", 2, "needs a value")]
    [InlineData("deploy --remote-host -V", 2, "must be [USER@]NAME")]
    [InlineData("deploy --remote-host 'two words'", 2, "must be [USER@]NAME")]
    [InlineData("manage-service reload", 2, "Unknown command 'reload'")]
    [InlineData("manage-service stop ingest", 2, "takes no arguments")]
    [InlineData("restore", 2, "Name the backup")]
    public async Task Help_and_usage_errors_need_no_installation(string command, int exitCode, string message)
    {
        var result = await Bash.RunAsync($"deploy/systemd/{command}", TimeSpan.FromMinutes(1));

        Assert.Contains(message, result.Output);
        Assert.Equal(exitCode, result.ExitCode);
    }
}
