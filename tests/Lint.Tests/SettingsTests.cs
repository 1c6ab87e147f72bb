using System.Text;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Pipeline.Lint.Tests;

/// <summary>
/// Generates the settings page, and the list with which hosts detect misspelled settings, from the options classes.
/// <c>PIPELINE_WRITE_PAGES=1</c> rewrites both.
/// </summary>
public sealed partial class SettingsTests
{
    sealed record Setting(string Name, string Meaning, string Host);

    /// <summary>The settings that another host reads than the rest of their section.</summary>
    static readonly Dictionary<string, string> OtherHosts = new()
    {
        ["Pipeline:Advisor:PostgresDiskBytes"] = "both",
        ["Pipeline:Discovery:Dns"] = "Ingest",
        ["Pipeline:Discovery:ProbeTimeout"] = "Ingest",
        ["Pipeline:Discovery:Strategy"] = "Ingest",
        ["Pipeline:Discovery:UseRegistered"] = "Ingest",
    };

    static readonly Dictionary<string, ClassDeclarationSyntax> Classes = SourceTree
        .Product.Where(f =>
            f.Path.Contains("Options", StringComparison.Ordinal)
            || f.Path.Contains("Settings", StringComparison.Ordinal)
        )
        .SelectMany(f =>
            f.Syntax.DescendantNodes()
                .OfType<ClassDeclarationSyntax>()
                .Select(c => (Key: f.Path + c.Identifier.Text, Class: c))
        )
        .ToDictionary(c => c.Key, c => c.Class);

    static IEnumerable<Setting> All() =>
        from file in SourceTree.Product
        from options in file.Syntax.DescendantNodes().OfType<ClassDeclarationSyntax>()
        let section = SectionOf(options)
        where section is not null
        from setting in Of(section, options, HostOf(file.Path))
        select setting with
        {
            Host = OtherHosts.GetValueOrDefault(setting.Name, setting.Host),
        };

    static string? SectionOf(ClassDeclarationSyntax options) =>
        options
            .Members.OfType<FieldDeclarationSyntax>()
            .SelectMany(f => f.Declaration.Variables)
            .FirstOrDefault(v => v.Identifier.Text == "Section")
            ?.Initializer?.Value
            is LiteralExpressionSyntax literal
        && literal.Token.ValueText.StartsWith("Pipeline:", StringComparison.Ordinal)
            ? literal.Token.ValueText
            : null;

    static string HostOf(string path) =>
        path.Split('/')[1..3] switch
        {
            ["Ingest", _]
            or ["Features", "Connectors"]
            or ["Hosting", "Http" or "Privacy"]
            or ["Analysis", "Gateway"] => "Ingest",
            ["Sinks", _] or ["Hosting", "Access"] or ["Operations", "Audit"] => "both",
            _ => "Processors",
        };

    static IEnumerable<Setting> Of(string prefix, ClassDeclarationSyntax options, string host)
    {
        foreach (var type in (IEnumerable<string>)[.. options.BaseList?.Types.Select(t => t.Type.ToString()) ?? []])
            if (Find(type) is { } inherited)
                foreach (var setting in Of(prefix, inherited, host))
                    yield return setting;
        foreach (
            var property in options
                .Members.OfType<PropertyDeclarationSyntax>()
                .Where(p => p.AccessorList?.Accessors.Any(a => a.Keyword.Text == "set") == true)
        )
        {
            var (name, type) = ($"{prefix}:{property.Identifier.Text}", property.Type.ToString());
            var item = ItemPattern().Match(type).Groups[1].Value;
            if (item.Length == 0)
                yield return new Setting(name, Meaning(property), host);
            else if (Find(item) is { } inner)
                foreach (var setting in Of(name + ":*", inner, host))
                    yield return setting with
                    {
                        Meaning = setting.Meaning.Length > 0 ? setting.Meaning : Meaning(property),
                    };
            else
                yield return new Setting(name + ":*", Meaning(property), host);
        }
    }

    static ClassDeclarationSyntax? Find(string type) =>
        Classes.FirstOrDefault(c => c.Value.Identifier.Text == type).Value;

    [GeneratedRegex(@"^(?:List<|Dictionary<string, )(\w+)>$")]
    private static partial Regex ItemPattern();

    [GeneratedRegex(@"<see cref=""(\w+\.)*(\w+)""/>")]
    private static partial Regex Reference();

    /// <summary>The comment's summary, as Markdown.</summary>
    static string Meaning(PropertyDeclarationSyntax property)
    {
        var comment = string.Join(
            ' ',
            property
                .GetLeadingTrivia()
                .ToFullString()
                .Split('\n')
                .Select(l => l.Trim().TrimStart('/').Trim())
                .Where(l => l.Length > 0)
        );
        var text = Reference().Replace(Regex.Match(comment, "<summary>(.*)</summary>").Groups[1].Value.Trim(), "`$2`");
        return System
            .Net.WebUtility.HtmlDecode(
                text.Replace("<c>", "`", StringComparison.Ordinal).Replace("</c>", "`", StringComparison.Ordinal)
            )
            .Replace("|", "\\|", StringComparison.Ordinal);
    }

    [Fact]
    public void The_list_of_known_settings_matches_the_options() =>
        GeneratedFile.AssertCurrent(
            "src/Hosting/Settings/Settings.txt",
            string.Concat(All().Select(s => s.Name).Distinct().Order(StringComparer.Ordinal).Select(n => n + "\n")),
            "Lint"
        );

    [Fact]
    public void Every_setting_has_a_description() =>
        SourceTree.AssertNone(All().Where(s => s.Meaning.Length == 0).Select(s => s.Name));

    [Fact]
    public void The_settings_page_matches_the_options()
    {
        const string Path = "docs/reference/settings.md",
            Mark = "<!-- written from the options by the test SettingsTests -->\n";
        var page = File.ReadAllText(Repository.PathOf(Path));
        var text = new StringBuilder(page[..(page.IndexOf(Mark, StringComparison.Ordinal) + Mark.Length)]);
        foreach (var section in All().GroupBy(s => s.Name.Split(':')[1]).OrderBy(s => s.Key, StringComparer.Ordinal))
        {
            text.Append(
                $"\n## {section.Key}\n\n| `Pipeline:{section.Key}:` | Host | Description |\n| --- | --- | --- |\n"
            );
            foreach (
                var setting in section
                    .GroupBy(s => (s.Name, s.Meaning))
                    .OrderBy(s => s.Key.Name, StringComparer.Ordinal)
            )
                text.Append(
                    $"| `{setting.Key.Name.Split(':', 3)[2]}` | {string.Join(", ", setting.Select(s => s.Host).Distinct())} | {setting.Key.Meaning} |\n"
                );
        }
        GeneratedFile.AssertCurrent(Path, text.ToString(), "Lint");
    }
}
