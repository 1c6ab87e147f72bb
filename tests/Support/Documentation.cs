using System.Text.RegularExpressions;

namespace Pipeline.Support;

/// <summary>Reads commands from the documentation, so that tests run what a reader would copy.</summary>
public static partial class Documentation
{
    /// <summary>The Markdown files of the repository, relative to its root.</summary>
    public static IEnumerable<string> Pages() =>
        PagesIn(Repository.Root).Select(path => Path.GetRelativePath(Repository.Root, path));

    static IEnumerable<string> PagesIn(string folder) =>
        Directory
            .EnumerateDirectories(folder)
            .Where(child =>
                Path.GetFileName(child) is not (['.', ..] or "bin" or "obj" or "node_modules" or "artifacts")
            )
            .SelectMany(PagesIn)
            .Concat(Directory.EnumerateFiles(folder, "*.md"));

    /// <summary>The <c>sh</c> blocks below a heading of level 1 or 2.</summary>
    /// <param name="page">An absolute path, or one relative to the repository.</param>
    public static string Commands(string page, string heading)
    {
        var sections = Heading().Split("\n" + File.ReadAllText(Path.Combine(Repository.Root, page)));
        var section = Assert.Single(sections, s => s.StartsWith(heading + "\n", StringComparison.Ordinal));
        return string.Join('\n', Block().Matches(section).Select(b => b.Groups[1].Value));
    }

    [GeneratedRegex(@"\n##? (?=[A-Z])")]
    private static partial Regex Heading();

    [GeneratedRegex(@"(?ms)^```sh\n(.*?)^```$")]
    private static partial Regex Block();
}
