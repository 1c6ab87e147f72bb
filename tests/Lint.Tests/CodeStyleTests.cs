using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Pipeline.Lint.Tests;

/// <summary>
/// The three style rules that <c>.editorconfig</c> enforces. <c>EnforceCodeStyleInBuild</c> would check them too, but it
/// runs every style analyzer, even the disabled ones, which slows down each build.
/// </summary>
public sealed class CodeStyleTests
{
    [Fact]
    public void All_sources_follow_the_style_rules() =>
        SourceTree.None(
            SourceTree.Product.Concat(SourceTree.Files(["tests", "bench", "tools"], ".cs")).SelectMany(Violations)
        );

    [Theory]
    [InlineData("namespace A { }", "IDE0161")]
    [InlineData("namespace A; using System;", "IDE0065")]
    [InlineData("internal class A;", "IDE0040")]
    [InlineData("class A { private int _b; }", "IDE0040")]
    public void A_violation_is_reported(string code, string rule) =>
        Assert.Contains(rule, Assert.Single(Violations(new SourceFile("A.cs", code))), StringComparison.Ordinal);

    static IEnumerable<string> Violations(SourceFile file) =>
        from node in file.Syntax.DescendantNodes(parent =>
            parent is CompilationUnitSyntax or BaseNamespaceDeclarationSyntax or TypeDeclarationSyntax
        )
        let message = node switch
        {
            NamespaceDeclarationSyntax => "IDE0161: Use a file-scoped namespace.",
            UsingDirectiveSyntax { Parent: not CompilationUnitSyntax } => "IDE0065: Move it before the namespace.",
            MemberDeclarationSyntax member when StatesDefaultAccess(member) => "IDE0040: Omit the access modifier.",
            _ => null,
        }
        where message is not null
        select $"{file}:{node.GetLocation().GetLineSpan().StartLinePosition.Line + 1}: {message}";

    static bool StatesDefaultAccess(MemberDeclarationSyntax member) =>
        member.Parent switch
        {
            InterfaceDeclarationSyntax => member.Modifiers.Any(SyntaxKind.PublicKeyword),
            // A partial method that returns a value needs the modifier.
            TypeDeclarationSyntax => member.Modifiers.Any(SyntaxKind.PrivateKeyword)
                && !member.Modifiers.Any(SyntaxKind.ProtectedKeyword)
                && !member.Modifiers.Any(SyntaxKind.PartialKeyword),
            _ => member.Modifiers.Any(SyntaxKind.InternalKeyword),
        };
}
