using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Compose;

/// <summary>
/// A copy of the working tree with its own Compose project name, image and ports. A test can change it without
/// affecting a Pipeline that runs on the same machine. Only the owner can read its files, as with umask 077.
/// </summary>
sealed partial class ComposeCopy : IAsyncDisposable
{
    public const string Compose = "docker compose -f compose/compose.yaml";

    /// <summary>This only guards against hangs. It's long because the first start pulls every image.</summary>
    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(45);

    readonly string _folder,
        _name = $"pipeline-test-{Guid.NewGuid():N}"[..22];

    readonly Dictionary<string, int> _ports;

    ComposeCopy(string composeFile)
    {
        // The copy is inside the working tree, because some container engines can't mount folders from /tmp.
        _folder = Path.Combine(Repository.Root, ".dev", _name);
        _ports = Port().Matches(composeFile).ToDictionary(p => p.Groups[1].Value, _ => Ports.Free());
    }

    /// <param name="commit">Starts with the files of this commit instead of the working tree.</param>
    public static async Task<ComposeCopy> CreateAsync(string? commit = null)
    {
        var copy = new ComposeCopy(
            await File.ReadAllTextAsync(Path.Combine(Repository.Root, "compose", "compose.yaml"))
        );
        Directory.CreateDirectory(copy._folder);
        if (commit is null)
            await copy.PullAsync();
        else
            await copy.RunAsync(
                $"git -C '{Repository.Root}' archive {commit} | tar -x;"
                    + $" bash '{Repository.Root}/tools/use-current-sdk.sh'; chmod -R go= ."
            );
        return copy;
    }

    /// <summary>Replaces the files with the working tree's. Like <c>git pull</c>, it keeps the folders, which containers mount.</summary>
    public Task PullAsync() =>
        RunAsync(
            $"find '{_folder}' ! -type d -delete;"
                + $" git -C '{Repository.Root}' ls-files -z --cached --others --exclude-standard |"
                + $" tar -C '{Repository.Root}' --null --ignore-failed-read -T - -c | tar -x; chmod -R go= ."
        );

    /// <summary>Returns the address of a published port, given its variable, such as <c>INGEST_PORT</c>.</summary>
    public Uri Address(string port) => new($"http://127.0.0.1:{_ports[port]}/");

    /// <summary>
    /// Runs the commands in one shell in the copy's folder. The first command that fails also fails the test.
    /// </summary>
    public async Task<string> RunAsync(string commands)
    {
        var (exitCode, output) = await TryAsync(commands);
        Assert.True(exitCode == 0, $"{commands}\nexited with {exitCode}:\n{output}");
        return output;
    }

    /// <summary>Like <see cref="RunAsync"/>, but returns the exit code instead of failing the test.</summary>
    public async Task<(int ExitCode, string Output)> TryAsync(string commands)
    {
        var variables = _ports
            .Select(p => $"{p.Key}={p.Value.ToString(CultureInfo.InvariantCulture)}")
            .Append($"COMPOSE_PROJECT_NAME={_name}")
            .Append($"PIPELINE_IMAGE={_name}")
            .Append($"INGEST_URL={Address("INGEST_PORT").ToString().TrimEnd('/')}");
        return await Bash.RunAsync(
            $"{{ set -e -o pipefail; umask 077; cd '{_folder}'; export {string.Join(' ', variables)}\n{commands}\n}}",
            Deadline
        );
    }

    public Task<string> ComposeAsync(string words) => RunAsync($"{Compose} {words}");

    /// <summary>Runs a query in PostgreSQL and returns its result as text.</summary>
    public async Task<string> QueryAsync(string sql) =>
        (await ComposeAsync($"exec -T postgres psql -U pipeline -AtF ' ' -c \"{sql}\"")).Trim();

    /// <summary>
    /// Records the containers' status and logs, which are printed if the test failed, and then deletes the containers.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        CurrentTest.Log((await TryAsync($"{Compose} ps --all; {Compose} logs --tail 20")).Output);
        var (exitCode, output) = await TryAsync($"{Compose} down -v; docker image rm -f {_name}");
        CurrentTest.Log(exitCode == 0 ? "everything is deleted" : output);
        Directory.Delete(_folder, recursive: true);
    }

    [GeneratedRegex(@"127\.0\.0\.1:\$\{(\w+_PORT):-\d+\}:")]
    private static partial Regex Port();
}
