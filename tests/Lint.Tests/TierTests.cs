using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Pipeline.Lint.Tests;

public sealed class TierTests
{
    /// <summary><c>.ci/run</c> leaves out the release tier, but must run all of <c>./dev test</c> and lint.</summary>
    [Fact]
    public void No_smoke_or_lint_test_is_in_the_release_tier() =>
        SourceTree.AssertNone(
            from file in SourceTree.Files(["tests"], ".cs")
            from method in file.Syntax.DescendantNodes().OfType<MethodDeclarationSyntax>()
            let attributes = AttributesOf(method)
            where attributes.Contains("Release") && attributes.Overlaps(["Smoke", "Lint"])
            select $"{file}: {method.Identifier}"
        );

    /// <summary>The attributes of a method and of its class.</summary>
    static HashSet<string> AttributesOf(MethodDeclarationSyntax method) =>
        [
            .. from member in method.AncestorsAndSelf().OfType<MemberDeclarationSyntax>()
            from list in member.AttributeLists
            from attribute in list.Attributes
            select $"{attribute.Name}",
        ];
}
