using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using static Pipeline.Pipeline.Tests.Offer.ProductSource;

namespace Pipeline.Pipeline.Tests.Offer;

/// <summary>
/// Metrics and labels from the source code: a running host shows only those that it has already used.
/// </summary>
static class MetricNames
{
    public static IEnumerable<string> All()
    {
        foreach (var call in All<InvocationExpressionSyntax>())
        {
            var type = NameOf(call.Expression) switch
            {
                "CreateCounter" or "CreateObservableCounter" => "counter",
                "CreateGauge" or "CreateObservableGauge" or "CreateUpDownCounter" or "CreateObservableUpDownCounter" =>
                    "gauge",
                "CreateHistogram" or "CreateSecondsHistogram" => "histogram",
                _ => null,
            };
            if (
                type is null
                || call.ArgumentList.Arguments is not [{ Expression: LiteralExpressionSyntax literal }, ..]
            )
                continue;
            var name = literal.Token.ValueText + (type == "counter" ? "_total" : "");
            yield return $"{name} {type}";
            foreach (var label in Measurements(call).Append(call).SelectMany(c => Labels(c.ArgumentList, [])))
                yield return $"{name} label {label}";
        }
    }

    /// <summary>
    /// The <c>Add</c> and <c>Record</c> calls on the variable that holds the instrument. A field is used in its own
    /// file. A local variable can be passed to another class under the same name.
    /// </summary>
    static IEnumerable<InvocationExpressionSyntax> Measurements(InvocationExpressionSyntax creation)
    {
        var variable = creation.Parent switch
        {
            AssignmentExpressionSyntax assignment => NameOf(assignment.Left),
            EqualsValueClauseSyntax { Parent: VariableDeclaratorSyntax declarator } => declarator.Identifier.Text,
            _ => null,
        };
        return Calls("Add", "Record")
            .Where(c =>
                (creation.Parent is EqualsValueClauseSyntax || c.SyntaxTree == creation.SyntaxTree)
                && c.Expression is MemberAccessExpressionSyntax member
                && NameOf(member.Expression).Equals(variable, StringComparison.OrdinalIgnoreCase)
            );
    }

    /// <summary>
    /// Finds <c>Label("name", …)</c> and <c>new("name", …)</c>, also in the methods and locals that a node uses.
    /// </summary>
    static IEnumerable<string> Labels(SyntaxNode node, HashSet<SyntaxNode> visited) =>
        node.DescendantNodes()
            .SelectMany(child =>
                child switch
                {
                    InvocationExpressionSyntax call
                        when NameOf(call.Expression) == "Label" && call.ArgumentList.Arguments.Count == 2 => Strings(
                        call.ArgumentList
                    ),
                    BaseObjectCreationExpressionSyntax
                    {
                        ArgumentList.Arguments: [{ Expression: LiteralExpressionSyntax }, _]
                    } pair => Strings(pair.ArgumentList),
                    IdentifierNameSyntax name => Declarations(name)
                        .Where(visited.Add)
                        .SelectMany(d => Labels(d, visited)),
                    _ => [],
                }
            );

    static IEnumerable<SyntaxNode> Declarations(IdentifierNameSyntax name) =>
        [
            .. TypeOf(name)!.Members.OfType<MethodDeclarationSyntax>().Where(m => m.Identifier.Text == NameOf(name)),
            .. name.FirstAncestorOrSelf<MemberDeclarationSyntax>()!
                .DescendantNodes()
                .OfType<VariableDeclaratorSyntax>()
                .Where(v => v.Identifier.Text == NameOf(name)),
        ];
}
