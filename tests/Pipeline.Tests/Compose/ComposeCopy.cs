using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Compose;

/// <summary>
/// A copy of the working tree whose Compose project has a name, an image and ports of its own. A test may change it, and
/// a Pipeline that runs on the same machine stays as it is. Only the owner can read its files, as with umask 077.
/// </summary>
sealed partial class ComposeCopy : IAsyncDisposable
{
    public const string Compose = "docker compose -f compose/compose.yaml";

    /// <summary>Only ends what hangs: the first start fetches every image.</summary>
    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(45);

    readonly string _folder,
        _name = $"pipeline-test-{Guid.NewGuid():N}"[..22];

    readonly Dictionary<string, int> _ports;

    ComposeCopy(string composeFile)
    {
        // In the working tree, because some engines cannot mount folders of /tmp.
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
            await copy.RunAsync($"git -C '{Repository.Root}' archive {commit} | tar -x; chmod -R go= .");
        return copy;
    }

    /// <summary>Replaces the files with the working tree's. Like <c>git pull</c>, it keeps the folders, which containers mount.</summary>
    public Task PullAsync() =>
        RunAsync(
            $"find '{_folder}' ! -type d -delete;"
                + $" git -C '{Repository.Root}' ls-files -z --cached --others --exclude-standard |"
                + $" tar -C '{Repository.Root}' --null --ignore-failed-read -T - -c | tar -x; chmod -R go= ."
        );

    /// <summary>Where a published port answers: <c>INGEST_PORT</c> and the like.</summary>
    public Uri Address(string port) => new($"http://127.0.0.1:{_ports[port]}/");

    /// <summary>What a user types into one shell in the copy's folder. The first command that fails ends the test.</summary>
    public async Task<string> RunAsync(string commands)
    {
        var (exitCode, output) = await TryAsync(commands);
        Assert.True(exitCode == 0, $"{commands}\nended with {exitCode}:\n{output}");
        return output;
    }

    /// <summary>The same for commands that may fail.</summary>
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

    /// <summary>The answer of PostgreSQL in one line.</summary>
    public async Task<string> QueryAsync(string sql) =>
        (await ComposeAsync($"exec -T postgres psql -U pipeline -AtF ' ' -c \"{sql}\"")).Trim();

    /// <summary>Says how the containers were, which is printed when the test failed, and deletes all of them.</summary>
    public async ValueTask DisposeAsync()
    {
        Seeds.Say((await TryAsync($"{Compose} ps --all; {Compose} logs --tail 20")).Output);
        var (exitCode, output) = await TryAsync($"{Compose} down -v; docker image rm -f {_name}");
        Seeds.Say(exitCode == 0 ? "everything is deleted" : output);
        Directory.Delete(_folder, recursive: true);
    }

    [GeneratedRegex(@"127\.0\.0\.1:\$\{(\w+_PORT):-\d+\}:")]
    private static partial Regex Port();
}
