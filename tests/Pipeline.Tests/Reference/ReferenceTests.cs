using System.CommandLine;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Reference;

/// <summary>The reference pages match the code, and the manual uses only commands and routes that exist.</summary>
[Lint]
public sealed partial class ReferenceTests
{
    [Fact]
    public void The_command_reference_is_up_to_date() =>
        GeneratedFile.AssertCurrent("docs/reference/commands.md", CommandPage.Write(), "Reference");

    [Fact]
    public async Task The_route_reference_is_up_to_date()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var page = RoutePage.Write(await UnstartedHost.OpenApiAsync(pipeline));
        GeneratedFile.AssertCurrent("docs/reference/http-routes.md", page, "Reference");
    }

    [Fact]
    public void Every_documented_pipeline_command_and_option_exists()
    {
        var root = CommandPage.Root();
        string[] ofHosts = [.. CommandPage.HostFlags(), "--urls", "--processors-urls", "--roles"];
        AssertAllExist(PipelineCommand(), words =>
        {
            var command = root;
            while (
                words is [var word, .. var rest] && command.Subcommands.FirstOrDefault(c => c.Name == word) is { } child
            )
                (command, words) = (child, rest);
            var needsSubcommand = command.Subcommands.Count > 0 && command.Arguments.Count == 0;
            var options = command.Name is "ingest" or "process" or "all" or "migrate"
                ? ofHosts
                : command.Options.SelectMany(option => option.Aliases.Append(option.Name));
            return !(needsSubcommand && words is [[>= 'a' and <= 'z', ..], ..])
                && Flags(words).All(flag => flag == "--help" || options.Contains(flag));
        });
    }

    [Fact]
    public void Every_documented_dev_command_and_option_exists()
    {
        // A command's line in the help has its name and its options, and then its description after two spaces.
        var usage = DevUsage()
            .Matches(File.ReadAllText(Repository.PathOf("dev")))
            .ToLookup(line => line.Groups["command"].Value, line => line.Value);
        AssertAllExist(DevCommand(), words =>
        {
            var help = words[0] switch
            {
                "bench" => File.ReadAllText(Repository.PathOf("bench/usage.txt")),
                "simulate" => File.ReadAllText(Repository.PathOf("tools/DevTool/SimulateCommand.cs")),
                _ => string.Join(' ', usage[words[0]]),
            };
            return words is ["help"] or ["pipeline", ..]
                || usage.Contains(words[0])
                    && Flags([.. words.TakeWhile(word => word != "--")])
                        .All(flag => flag == "--help" || Regex.IsMatch(help, $@"{flag}(?![\w-])"));
        });
    }

    [Fact]
    public async Task Every_route_that_a_documented_command_calls_exists()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var routes = new HashSet<string>();
        foreach (var (host, settings) in UnstartedHost.Configurations)
        {
            await using var app = await UnstartedHost.BuildAsync(host, settings, pipeline);
            routes.UnionWith(
                app.Routes().Select(r => Regex.Replace(r.RoutePattern.RawText!.Trim('/'), @"\{[^}]+\}", "[^/]+"))
            );
        }
        AssertAllExist(RequestedPath(), words => routes.Any(route => Regex.IsMatch(words[0], $"^/{route}$")));
    }

    static void AssertAllExist(Regex pattern, Func<string[], bool> exists)
    {
        var uses = (
            from page in Documentation.Pages()
            where page != "CHANGELOG.md"
            let text = File.ReadAllText(Repository.PathOf(page)).Replace("\\\n", " ", StringComparison.Ordinal)
            from match in pattern.Matches(text)
            select (Page: page, Text: match.Groups["words"].Value)
        ).ToList();
        Assert.NotEmpty(uses);
        var unknown = uses.Where(use => !exists(use.Text.Split(' ', StringSplitOptions.RemoveEmptyEntries))).ToList();
        Assert.True(unknown.Count == 0, string.Join('\n', unknown));
    }

    /// <summary>Settings such as <c>--Pipeline:Auth:Mode</c> start with a capital letter, and are left out.</summary>
    static IEnumerable<string> Flags(string[] words) =>
        words.Where(word => word is ['-', '-', >= 'a' and <= 'z', ..]).Select(word => word.Split('=')[0]);

    [GeneratedRegex(@"(?m)^  (?<command>[a-z]+)\b( \S+)*")]
    private static partial Regex DevUsage();

    /// <summary>At the start of a line or of inline code, up to a comment, a pipe or a redirection.</summary>
    [GeneratedRegex(@"(?m)(?<=^ *|`|\./dev )pipeline (?<words>[a-z][^`\n#|>;&)\\]*)")]
    private static partial Regex PipelineCommand();

    [GeneratedRegex(@"\./dev (?<words>[a-z][^`\n#|>;&)]*)")]
    private static partial Regex DevCommand();

    [GeneratedRegex(@"(\$INGEST_URL|:8080)(?<words>/api/v1/[^\s?""'`]+)")]
    private static partial Regex RequestedPath();
}
