using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Pipeline.Console.Tests.Translations;

/// <summary>Finds the English sentences and phrases in C# code, as templates such as <c>{0} is empty.</c></summary>
static partial class MessageTemplates
{
    const string Placeholder = "\0";

    public static IEnumerable<string> In(string code) =>
        Texts(CSharpSyntaxTree.ParseText(code).GetRoot())
            .Where(text => !Sql().IsMatch(text))
            .Select(text => MissingStart().Replace(text, Placeholder + " "))
            .SelectMany(text => SentenceBreak().Split(text))
            .Select(sentence => sentence.Trim())
            .Where(sentence => Prose().IsMatch(sentence) && !Data().IsMatch(sentence))
            .Select(NumberPlaceholders);

    static List<string> Texts(SyntaxNode node)
    {
        if (IsNeverShown(node))
            return [];
        if (!IsText(node))
            return [.. node.ChildNodes().SelectMany(Texts)];
        List<SyntaxNode> values = [];
        return [.. Variants(node, values), .. values.SelectMany(Texts)];
    }

    /// <summary>Every text that an expression can give. Computed parts are added to <paramref name="values"/>.</summary>
    static string[] Variants(SyntaxNode node, List<SyntaxNode> values)
    {
        if (!IsText(node))
        {
            values.Add(node);
            return [Placeholder];
        }
        if (LiteralText(node) is { } literal)
            return [literal];
        var parts = Parts(node).Select(part => Variants(part, values)).ToList();
        return node is ConditionalExpressionSyntax
            ? [.. parts.SelectMany(variants => variants)]
            : parts.Aggregate((starts, ends) => [.. starts.SelectMany(start => ends.Select(end => start + end))]);
    }

    static bool IsText(SyntaxNode node) => LiteralText(node) is not null || Parts(node).Any(IsText);

    static string? LiteralText(SyntaxNode node) =>
        node switch
        {
            LiteralExpressionSyntax { Token.Value: string text } => text,
            InterpolatedStringTextSyntax text => text.TextToken.ValueText,
            _ => null,
        };

    static SyntaxNode[] Parts(SyntaxNode node) =>
        node switch
        {
            InterpolatedStringExpressionSyntax text => [.. text.Contents],
            InterpolationSyntax value => [value.Expression],
            ParenthesizedExpressionSyntax group => [group.Expression],
            BinaryExpressionSyntax sum when sum.IsKind(SyntaxKind.AddExpression) => [sum.Left, sum.Right],
            ConditionalExpressionSyntax choice => [choice.WhenTrue, choice.WhenFalse],
            _ => [],
        };

    static bool IsNeverShown(SyntaxNode node) =>
        node switch
        {
            AttributeSyntax => true,
            ArgumentListSyntax => InternalName().IsMatch(node.GetFirstToken().GetPreviousToken().Text),
            PropertyDeclarationSyntax property => InternalName().IsMatch(property.Identifier.Text),
            _ => false,
        };

    static string NumberPlaceholders(string text) =>
        string.Concat(text.Split(Placeholder).Select((part, i) => i == 0 ? part : $"{{{i - 1}}}{part}"));

    [GeneratedRegex(
        "^((With)?(Summary|Description)|WithTags|FailureMessage|Create.*(Gauge|Counter)|Log[A-Z].*|(InvalidOperation|Argument.*|Unreachable)Exception)$"
    )]
    private static partial Regex InternalName();

    [GeneratedRegex(@"\b(SELECT|INSERT|UPDATE|FROM|WHERE|AND|AS|SET|ORDER|ANALYZE)\b|\$\d|\n|[a-z]\(|^interval '")]
    private static partial Regex Sql();

    /// <summary>Text that is appended, such as " and {0} more", or "must be true." after a parameter's name.</summary>
    [GeneratedRegex(@"^ (?=[a-z].*\x00)|^(?=(must|is|can't|cannot|requires) .*\.)")]
    private static partial Regex MissingStart();

    /// <summary>A placeholder is taken for a whole sentence after a period or colon, and before a capital.</summary>
    [GeneratedRegex(@"(?<=[.?])(?: |(?=\x00))|(?<=: \x00) (?=\x00)|(?<=\x00) ?(?=[A-Z][a-z]+ )")]
    private static partial Regex SentenceBreak();

    /// <summary>Matches prose, but not codes or field names.</summary>
    [GeneratedRegex(@"[a-z]{2}[,:]? | \(?[a-z]{2}|^[A-Z][a-z]+\.$")]
    private static partial Regex Prose();

    /// <summary>Date formats, alternatives and lists of words.</summary>
    [GeneratedRegex(@"yyyy|\||^([a-z0-9_. -]+, ){3}.*[^.]$")]
    private static partial Regex Data();
}
