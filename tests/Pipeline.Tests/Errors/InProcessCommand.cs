using System.CommandLine;
using System.CommandLine.Completions;
using Pipeline.Pipeline.Tests.Reference;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Errors;

/// <summary>Lists the commands of <c>pipeline</c>, and runs them inside the test process.</summary>
static class InProcessCommand
{
    /// <summary>Values for arguments and required options whose format the command checks itself.</summary>
    static readonly Dictionary<string, string> Examples = new()
    {
        ["EVENT"] = "events/0/1",
        ["POSITION"] = "events-postgres/topic/0/1",
        ["--role"] = "reader",
        ["--url"] = "http://127.0.0.1:1",
    };

    /// <summary>Every command of the tree that has an action, with the arguments that it needs.</summary>
    /// <param name="file">An existing file, for arguments that name a file or a folder.</param>
    public static IEnumerable<(Command Command, string[] Args)> All(string file) =>
        Walk(ProductAssemblies.Call<Command>("CommandLine", "CreateRoot", [null]), [], file);

    static IEnumerable<(Command, string[])> Walk(Command command, string[] words, string file)
    {
        foreach (var subcommand in command.Subcommands)
        foreach (var found in Walk(subcommand, [.. words, subcommand.Name], file))
            yield return found;
        if (command.Action is not null)
            yield return (
                command,
                [
                    .. words,
                    .. command.Arguments.Select(a => Example(a, file)),
                    .. command.Options.Where(o => o.Required).Select(o => $"{o.Name}={Example(o, file)}"),
                    .. command.Options.Select(o => o.Name).Intersect(["--yes", "--without-erasures"]),
                    // --all takes the place of a list of ids.
                    .. command
                        .Options.Select(o => o.Name)
                        .Where(name => name == "--all" && !command.Arguments.Any(a => a is Argument<long[]>)),
                ]
            );
    }

    static string Example(Symbol symbol, string file) =>
        symbol is Argument<Guid> ? $"{Guid.Empty}"
        : symbol.Name.Contains("FOLDER", StringComparison.Ordinal) ? Path.GetDirectoryName(file)!
        : symbol.Name.Contains("FILE", StringComparison.Ordinal) ? file
        : Examples.GetValueOrDefault(symbol.Name)
            ?? symbol.GetCompletions(CompletionContext.Empty).FirstOrDefault()?.Label
            ?? "1";

    /// <returns>The exit code and the lines on standard error.</returns>
    public static async Task<(int ExitCode, string[] Errors)> RunAsync(
        string[] args,
        params (string Name, string Value)[] variables
    )
    {
        var (exitCode, _, errors) = await PipelineCommand.RunAsync(args, variables);
        return (exitCode, errors.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }
}
