using System.Text.RegularExpressions;

namespace Pipeline.Lint.Tests;

/// <summary>Checks the links between Markdown files, with anchors as GitHub derives them from headings.</summary>
public sealed partial class LinkTests
{
    static readonly string[] Folders = ["docs", "src", "tests", "bench", "tools", "ops", "compose", "python"];

    [Fact]
    public void Every_relative_link_and_anchor_resolves()
    {
        var pages = Directory
            .EnumerateFiles(Repository.Root, "*.md")
            .Select(path => new SourceFile(Path.GetFileName(path), File.ReadAllText(path)))
            .Concat(SourceTree.Files(Folders, ".md"));
        var links = pages.SelectMany(page => Targets(page.Text).Select(target => (page.Path, Target: target))).ToList();
        Assert.Contains(("README.md", "docs/tutorial.md"), links);
        SourceTree.None(
            links.Where(link => !Resolves(link.Path, link.Target)).Select(link => $"{link.Path}: {link.Target}")
        );
    }

    static IEnumerable<string> Targets(string markdown) =>
        Link()
            .Matches(InlineCode().Replace(CodeBlock().Replace(markdown, ""), ""))
            .Select(match => match.Groups["target"].Value)
            .Where(target => !Scheme().IsMatch(target));

    static bool Resolves(string page, string target)
    {
        var parts = Uri.UnescapeDataString(target).Split('#', 2);
        var path = Repository.PathOf(parts[0] == "" ? page : Path.Combine(Path.GetDirectoryName(page)!, parts[0]));
        return parts is [_, var anchor]
            ? File.Exists(path) && Anchors(File.ReadAllText(path)).Contains(anchor)
            : Path.Exists(path);
    }

    /// <summary>A repeated heading gets the suffixes -1, -2 and so on.</summary>
    static IEnumerable<string> Anchors(string markdown) =>
        Heading()
            .Matches(CodeBlock().Replace(markdown, ""))
            .Select(match => Punctuation().Replace(match.Groups[1].Value, "").Replace(' ', '-').ToLowerInvariant())
            .GroupBy(anchor => anchor)
            .SelectMany(group => group.Select((anchor, i) => i == 0 ? anchor : $"{anchor}-{i}"));

    /// <summary>Inline links and images, link definitions, and HTML attributes.</summary>
    [GeneratedRegex("""(?m)(\]\(|^\[[^\]^]+\]: +|\b(href|src)=")(?<target>[^)"\s]+)""")]
    private static partial Regex Link();

    [GeneratedRegex("^[a-z]+:")]
    private static partial Regex Scheme();

    [GeneratedRegex("(?ms)^ *```.*?^ *```$")]
    private static partial Regex CodeBlock();

    [GeneratedRegex("`[^`]*`")]
    private static partial Regex InlineCode();

    [GeneratedRegex("(?m)^#+ (.+)$")]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();
}
