using Pipeline.Support;

namespace Pipeline.DevTool.Tests;

/// <summary>A checkout works whatever the user's Git settings, umask and operating system are.</summary>
public sealed class CheckoutTests : IDisposable
{
    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-checkout-").FullName;

    [Fact]
    public async Task A_checkout_with_autocrlf_has_the_same_bytes()
    {
        Assert.SkipUnless(Path.Exists(Path.Combine(Repository.Root, ".git")), "The source tree is not a Git checkout.");
        await RunAsync(
            $"""
            git -c core.autocrlf=false checkout-index --all --prefix={_folder}/plain/
            git -c core.autocrlf=true checkout-index --all --prefix={_folder}/autocrlf/
            diff -rq {_folder}/plain {_folder}/autocrlf
            """
        );
    }

    [Fact]
    public async Task The_copy_of_a_private_folder_is_readable_and_follows_edits_and_deletions()
    {
        var copy = $"sh compose/copy-readable.sh {_folder}/source {_folder}/target";
        var output = await RunAsync(
            $"""
            umask 077
            mkdir -p {_folder}/target {_folder}/source/kept '{_folder}/source/old folder'
            echo before | tee {_folder}/source/kept/a.json >'{_folder}/source/old folder/b.json'
            {copy}
            echo after >{_folder}/source/kept/a.json
            rm -r '{_folder}/source/old folder'
            {copy}
            cd {_folder}/target
            find . -printf '%m %p\n'
            cat kept/a.json
            """
        );
        Assert.Equal("755 .\n755 ./kept\n644 ./kept/a.json\nafter\n", output);
    }

    [Theory]
    [InlineData("Darwin", "macOS")]
    [InlineData("MINGW64_NT-10.0-26100", "WSL")]
    [InlineData("MSYS_NT-10.0-26100", "WSL")]
    [InlineData("CYGWIN_NT-10.0", "WSL")]
    [InlineData("FreeBSD", "FreeBSD")]
    public async Task On_other_systems_dev_explains_the_alternatives(string system, string expected)
    {
        await RunAsync($"printf '#!/bin/sh\\necho {system}\\n' >{_folder}/uname; chmod +x {_folder}/uname");

        // Only uname and cat are on PATH, so the check cannot depend on GNU tools.
        var (exitCode, output) = await Bash.RunAsync(
            $"ln -s \"$(command -v cat)\" {_folder}; PATH={_folder} \"$BASH\" dev help",
            TimeSpan.FromMinutes(1)
        );

        Assert.Equal(1, exitCode);
        Assert.StartsWith("dev: ", output, StringComparison.Ordinal);
        Assert.Contains(expected, output, StringComparison.Ordinal);
        Assert.Contains("docker compose -f compose/compose.yaml up", output, StringComparison.Ordinal);
    }

    static async Task<string> RunAsync(string script)
    {
        var (exitCode, output) = await Bash.RunAsync($"set -e; {{\n{script}\n}}", TimeSpan.FromMinutes(1));
        Assert.True(exitCode == 0, output);
        return output;
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
