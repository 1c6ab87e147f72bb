using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Pipeline.Lint.Tests;

/// <summary>Generates the page of Prometheus metrics from the code that creates them.</summary>
public sealed class MetricsPageTests
{
    sealed record Metric(string Project, string Name, string Type, string Meaning);

    static IEnumerable<Metric> All() =>
        from file in SourceTree.Product
        from call in file.Syntax.DescendantNodes().OfType<InvocationExpressionSyntax>()
        let type = TypeOf(call)
        where type is not null
        let texts = call.ArgumentList.Arguments.Select(a => Text(a.Expression)).OfType<string>().ToList()
        where texts is [['p', 'i', 'p', 'e', 'l', 'i', 'n', 'e', '_', ..], ..]
        select new Metric(
            file.Path.Split('/')[1],
            texts[0] + (type == "counter" ? "_total" : ""),
            type,
            texts.Count > 1 ? texts[^1] : ""
        );

    /// <summary>Finds the metrics that are created by a method of <c>Meter</c> or by our histogram helper.</summary>
    static string? TypeOf(InvocationExpressionSyntax call)
    {
        var name = call.Expression switch
        {
            MemberAccessExpressionSyntax member => member.Name.Identifier.Text,
            MemberBindingExpressionSyntax member => member.Name.Identifier.Text,
            SimpleNameSyntax own => own.Identifier.Text,
            _ => "",
        };
        return name switch
        {
            "CreateCounter" or "CreateObservableCounter" => "counter",
            "CreateGauge" or "CreateObservableGauge" => "gauge",
            "CreateHistogram" or "CreateSecondsHistogram" => "histogram",
            _ => null,
        };
    }

    static string? Text(ExpressionSyntax value) =>
        value is LiteralExpressionSyntax literal && literal.IsKind(SyntaxKind.StringLiteralExpression)
            ? literal.Token.ValueText
            : null;

    [Fact]
    public void Every_metric_has_a_description() =>
        SourceTree.AssertNone(All().Where(m => m.Meaning.Length == 0).Select(m => m.Name));

    [Fact]
    public void The_metrics_page_matches_the_code()
    {
        const string Path = "docs/reference/telemetry.md",
            Mark = "<!-- written from the code by the test MetricsPageTests -->\n";
        var page = File.ReadAllText(Repository.PathOf(Path));
        var text = new StringBuilder(page[..(page.IndexOf(Mark, StringComparison.Ordinal) + Mark.Length)]);
        foreach (var project in All().GroupBy(m => m.Project).OrderBy(p => p.Key, StringComparer.Ordinal))
        {
            text.Append($"\n## {project.Key}\n\n| Metric | Type | Description |\n| --- | --- | --- |\n");
            foreach (var metric in project.OrderBy(m => m.Name, StringComparer.Ordinal))
                text.Append(
                    $"| `{metric.Name}` | {metric.Type} | {metric.Meaning.Replace("|", "\\|", StringComparison.Ordinal)} |\n"
                );
        }
        GeneratedFile.AssertCurrent(Path, text.ToString(), "Lint");
    }
}
