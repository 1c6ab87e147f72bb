using System.Text.RegularExpressions;

namespace Pipeline.Lint.Tests;

/// <summary>Checks the links between Markdown files, with anchors as GitHub derives them from headings.</summary>
public sealed partial class LinkTests
{
    static readonly string[] Folders =
    [
        "docs",
        "src",
        "tests",
        "bench",
        "tools",
        "ops",
        "compose",
        "python",
        "deploy",
        "examples",
    ];

    static readonly string[] Endings =
        ".cs .ts .tsx .js .py .sh .ps1 .sql .proto .props .yaml .yml .txt manage-service".Split(' ');

    [Fact]
    public void Every_relative_link_and_anchor_resolves()
    {
        var pages = Directory
            .EnumerateFiles(Repository.Root, "*.md")
            .Select(path => new SourceFile(Path.GetFileName(path), File.ReadAllText(path)))
            .Concat(SourceTree.Files(Folders, ".md"));
        var links = pages.SelectMany(page => Targets(page.Text).Select(target => (page.Path, Target: target))).ToList();
        Assert.Contains(("README.md", "docs/start/tutorial.md"), links);
        SourceTree.AssertNone(
            links.Where(link => !Resolves(link.Path, link.Target)).Select(link => $"{link.Path}: {link.Target}")
        );
    }

    [Fact]
    public void The_index_links_to_every_page_of_the_manual()
    {
        var listed = Targets(File.ReadAllText(Repository.PathOf("docs/README.md"))).Select(target => $"docs/{target}");
        SourceTree.AssertNone(
            SourceTree.Files(["docs"], ".md").Select(p => p.Path).Except([.. listed, "docs/README.md"])
        );
    }

    /// <summary>A message or comment names a section by its anchor, or in quotes before or after the page.</summary>
    [Fact]
    public void Every_page_and_section_that_the_code_names_exists()
    {
        var mentions = (
            from file in SourceTree
                .Files(Folders, Endings)
                .Append(new("dev", File.ReadAllText(Repository.PathOf("dev"))))
            // Released migrations can't be edited, so they name the pages of their own release.
            where !Migration().IsMatch(file.Path)
            from match in Mention().Matches(file.Text)
            let heading = match.Groups["heading"]
            select (
                file.Path,
                Target: match.Groups["page"].Value + (heading.Success ? $"#{Anchor(heading.Value)}" : "")
            )
        ).ToList();
        Assert.Contains(mentions, mention => mention.Target == "docs/alerts.md#diskfull");
        SourceTree.AssertNone(
            mentions.Where(m => !Resolves("README.md", m.Target)).Select(m => $"{m.Path}: {m.Target}")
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
            .Select(match => Anchor(match.Groups[1].Value))
            .GroupBy(anchor => anchor)
            .SelectMany(group => group.Select((anchor, i) => i == 0 ? anchor : $"{anchor}-{i}"));

    static string Anchor(string heading) => Punctuation().Replace(heading, "").Replace(' ', '-').ToLowerInvariant();

    /// <summary><c>docs/source</c> is a folder of Label Studio's repository.</summary>
    [GeneratedRegex(
        """(\\?"(?<heading>[A-Z][^"\\\n]+)\\?" in )?(?<![\w/])(?!docs/source/)(?<page>(docs|src|tests|python|ops|deploy)/[\w./-]+\.md(#[\w-]+)?)(, \\"(?<heading>[A-Z][^"\\\n]+)\\")?"""
    )]
    private static partial Regex Mention();

    [GeneratedRegex(@"/\d{4}_\w+\.sql$")]
    private static partial Regex Migration();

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
