using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Pipeline.Lint.Tests;

/// <summary>A source file, with its path relative to the repository.</summary>
sealed record SourceFile(string Path, string Text)
{
    public string[] Lines { get; } = Text.Split('\n');

    public SyntaxNode Syntax =>
        field ??= CSharpSyntaxTree.ParseText(Text, new CSharpParseOptions(LanguageVersion.Preview)).GetRoot();

    public override string ToString() => Path;
}

static class SourceTree
{
    /// <summary>Fails if there are any offenders, and prints one per line.</summary>
    public static void AssertNone(IEnumerable<string> offenders)
    {
        var list = offenders.ToList();
        Assert.True(list.Count == 0, string.Join('\n', list));
    }

    static readonly string[] Skipped = ["obj", "bin", "node_modules", "dist", ".venv", "__pycache__"];

    /// <summary>The files in these folders that have one of these endings. A missing folder is skipped.</summary>
    public static IEnumerable<SourceFile> Files(string[] folders, params string[] endings) =>
        from folder in folders
        let root = Repository.PathOf(folder)
        where Directory.Exists(root)
        from path in Directory.EnumerateFiles(root, "*", SearchOption.AllDirectories)
        where endings.Any(e => path.EndsWith(e, StringComparison.Ordinal))
        let relative = System.IO.Path.GetRelativePath(Repository.Root, path)
        where !relative.Split(System.IO.Path.DirectorySeparatorChar).Any(Skipped.Contains)
        orderby relative
        select new SourceFile(relative, File.ReadAllText(path));

    public static IReadOnlyList<SourceFile> Product { get; } = [.. Files(["src"], ".cs")];
}
