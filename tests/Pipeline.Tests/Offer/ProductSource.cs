using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Pipeline.Pipeline.Tests.Offer;

/// <summary>
/// The product's C# syntax, for names that exist only as strings inside methods. Identifiers are matched by name,
/// because compiling the product for a semantic model would take too long.
/// </summary>
static class ProductSource
{
    static readonly List<SyntaxNode> Nodes =
    [
        .. Files("src", "*.cs")
            .SelectMany(f => CSharpSyntaxTree.ParseText(File.ReadAllText(f)).GetRoot().DescendantNodes()),
    ];

    static readonly ILookup<string, VariableDeclaratorSyntax> Variables = All<VariableDeclaratorSyntax>()
        .ToLookup(v => v.Identifier.Text);

    static readonly ILookup<string, InvocationExpressionSyntax> CallsByName = All<InvocationExpressionSyntax>()
        .ToLookup(c => NameOf(c.Expression));

    /// <summary>Files below a folder of the repository, without build output and installed packages.</summary>
    public static IEnumerable<string> Files(string folder, string pattern)
    {
        var path = Path.Combine(Repository.Root, folder);
        return Directory
            .GetDirectories(path)
            .Where(d => Path.GetFileName(d) is not ("bin" or "obj" or "node_modules"))
            .SelectMany(d => Files(d, pattern))
            .Concat(Directory.GetFiles(path, pattern));
    }

    public static IEnumerable<T> All<T>() => Nodes.OfType<T>();

    public static IEnumerable<InvocationExpressionSyntax> Calls(params string[] methods) =>
        methods.SelectMany(m => CallsByName[m]);

    public static TypeDeclarationSyntax? TypeOf(SyntaxNode node) =>
        node.Ancestors().OfType<TypeDeclarationSyntax>().LastOrDefault();

    public static bool IsInType(SyntaxNode node, string type) => TypeOf(node)?.Identifier.Text == type;

    public static bool IsInCli(SyntaxNode node) =>
        node.FirstAncestorOrSelf<BaseNamespaceDeclarationSyntax>()?.Name.ToString().Split('.') is [_, "Cli", ..];

    /// <summary>The last identifier of <c>a</c>, <c>x.a</c> or <c>x?.a</c>.</summary>
    public static string NameOf(SyntaxNode? node) =>
        node switch
        {
            SimpleNameSyntax name => name.Identifier.Text,
            MemberAccessExpressionSyntax member => NameOf(member.Name),
            MemberBindingExpressionSyntax member => NameOf(member.Name),
            _ => "",
        };

    /// <summary>The strings that an argument can be. Empty if there is no such argument or it is computed.</summary>
    public static IEnumerable<string> Strings(BaseArgumentListSyntax? list, int index = 0) =>
        Strings(list?.Arguments.ElementAtOrDefault(index)?.Expression);

    /// <summary>Follows constants, branches, concatenations, and parameters back to their call sites.</summary>
    public static IEnumerable<string> Strings(ExpressionSyntax? expression, int depth = 0)
    {
        IEnumerable<string> Follow(ExpressionSyntax? next) => depth < 6 ? Strings(next, depth + 1) : [];
        return expression switch
        {
            LiteralExpressionSyntax { Token.Value: string text } => [text],
            ConditionalExpressionSyntax choice => Follow(choice.WhenTrue).Concat(Follow(choice.WhenFalse)),
            SwitchExpressionSyntax choice => choice.Arms.SelectMany(a => Follow(a.Expression)),
            BinaryExpressionSyntax sum when sum.IsKind(SyntaxKind.AddExpression) => Follow(sum.Left)
                .SelectMany(_ => Follow(sum.Right), (left, right) => left + right),
            MemberAccessExpressionSyntax member => Variables[NameOf(member)]
                .Where(v => IsInType(v, NameOf(member.Expression)))
                .SelectMany(v => Follow(v.Initializer?.Value)),
            IdentifierNameSyntax name => SourcesOf(name).SelectMany(Follow),
            _ => [],
        };
    }

    static IEnumerable<ExpressionSyntax?> SourcesOf(IdentifierNameSyntax name)
    {
        var (text, method) = (name.Identifier.Text, name.FirstAncestorOrSelf<MethodDeclarationSyntax>());
        if (method?.ParameterList.Parameters.IndexOf(p => p.Identifier.Text == text) is not (>= 0 and var index))
            return Variables[text]
                .Where(v =>
                    v.Parent?.Parent is FieldDeclarationSyntax ? TypeOf(v) == TypeOf(name) : method?.Contains(v) == true
                )
                .Select(v => v.Initializer?.Value);
        return Calls(method.Identifier.Text)
            .Where(c =>
                c.Expression is MemberAccessExpressionSyntax member
                    ? IsInType(method, NameOf(member.Expression))
                    : TypeOf(c) == TypeOf(method)
            )
            .Select(c => c.ArgumentList.Arguments.ElementAtOrDefault(index)?.Expression)
            .Append(method.ParameterList.Parameters[index].Default?.Value);
    }
}
