using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Pipeline.Lint.Tests;

/// <summary>
/// Checks the three style rules of <c>.editorconfig</c> on the syntax alone. <c>dotnet format style</c> fixes them, but
/// it compiles the whole solution again, which takes minutes.
/// </summary>
public sealed class StyleTests
{
    static readonly SyntaxKind[] AccessModifiers =
    [
        SyntaxKind.PublicKeyword,
        SyntaxKind.InternalKeyword,
        SyntaxKind.ProtectedKeyword,
        SyntaxKind.PrivateKeyword,
    ];

    [Fact]
    public void The_style_rules_of_editorconfig_are_met() =>
        SourceTree.AssertNone(
            from file in SourceTree.Files(["src", "tests", "bench", "tools", "examples"], ".cs")
            from node in file.Syntax.DescendantNodes()
            let violation = ViolationOf(node)
            where violation is not null
            select $"{file}:{node.GetLocation().GetLineSpan().StartLinePosition.Line + 1}: {violation}"
        );

    [Theory]
    [InlineData("namespace N { }", "IDE0161")]
    [InlineData("namespace N; using System;", "IDE0065")]
    [InlineData("internal class C;", "IDE0040")]
    [InlineData("namespace N; internal delegate void D();", "IDE0040")]
    [InlineData("class C { private int _n; }", "IDE0040")]
    [InlineData("struct S { private static void M() { } }", "IDE0040")]
    [InlineData("class C { private record R; }", "IDE0040")]
    [InlineData("interface I { public void M(); }", "IDE0040")]
    [InlineData("using System; namespace N; public class C { internal class D; }", null)]
    [InlineData("class C { private protected int N { get; private set; } }", null)]
    [InlineData("partial class C { private partial int M(); }", null)]
    [InlineData("interface I { private void M() { } }", null)]
    public void Only_code_that_breaks_a_rule_is_reported(string code, string? rule) =>
        Assert.Equal(
            rule,
            new SourceFile("", code)
                .Syntax.DescendantNodes()
                .Select(ViolationOf)
                .SingleOrDefault(violation => violation is not null)
                ?.Split(' ')[0]
        );

    static string? ViolationOf(SyntaxNode node) =>
        node switch
        {
            NamespaceDeclarationSyntax => "IDE0161 Use a file-scoped namespace.",
            UsingDirectiveSyntax { Parent: BaseNamespaceDeclarationSyntax } =>
                "IDE0065 Move the using directive above the namespace.",
            // A partial method that returns a value must have an access modifier.
            MethodDeclarationSyntax method when method.Modifiers.Any(SyntaxKind.PartialKeyword) => null,
            MemberDeclarationSyntax member when StatesDefaultAccess(member) =>
                "IDE0040 Remove the access modifier, because it is the default.",
            _ => null,
        };

    static bool StatesDefaultAccess(MemberDeclarationSyntax member)
    {
        var defaultAccess = member.Parent switch
        {
            InterfaceDeclarationSyntax => SyntaxKind.PublicKeyword,
            TypeDeclarationSyntax => SyntaxKind.PrivateKeyword,
            _ => SyntaxKind.InternalKeyword,
        };
        return member.Modifiers.Select(m => m.Kind()).Where(AccessModifiers.Contains).SequenceEqual([defaultAccess]);
    }
}
