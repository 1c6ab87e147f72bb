using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Spreadsheets.Layout;

/// <summary>How clearly a cell labels a total, from the weakest to the strongest.</summary>
enum TotalLabel
{
    None,

    /// <summary>
    /// The cell starts or ends with a word for a total: <c>Total for ada</c>, but also <c>total rework</c>.
    /// </summary>
    Partial,

    /// <summary>One word that could also name a project or a class, such as <c>Total</c>.</summary>
    Word,

    /// <summary>A phrase that can only label a total, such as <c>Total hours</c> or <c>合计</c>.</summary>
    Phrase,
}

static partial class TotalLabels
{
    const int CharactersMax = 60;

    const string Total =
            "(sub|sous)? ?(totals?|totale|totales|totaux|totaal|totalt)|(gesamt|zwischen|tages|wochen|monats)?summe|"
            + "(ins)?gesamt|gesamtergebnis|razem|celkem|toplam|yhteensä|összesen|jumlah|tổng( cộng)?|итого?|всего|"
            + "всього|разом|합계|소계|총계|المجموع",
        Filler =
            "grand|daily|weekly|monthly|day|week|month|period|team|project|all|for|of|the|this|per|hours|hrs|time|"
            + @"worked|general|général|geral|horas|heures|stunden|общий|за|день|неделю|месяц|часов|\d+",
        Chinese = "[合小总共累] ?计|汇总|总和|总工时";

    public static TotalLabel Of(string cell)
    {
        if (
            cell.Length > CharactersMax
            || !cell.Any(char.IsLetter)
            || !Mention().IsMatch(ChineseText.Simplify(cell))
            || NotALabel().IsMatch(cell)
        )
            return TotalLabel.None;
        var text = ColumnNames.Normalize(ChineseText.Simplify(cell).ToLowerInvariant());
        return Whole().IsMatch(text) ? (text.All(char.IsAsciiLetter) ? TotalLabel.Word : TotalLabel.Phrase)
            : Partial().IsMatch(text) ? TotalLabel.Partial
            : TotalLabel.None;
    }

    /// <summary>Words that are also names or ratings, so that they mark a total only in a row without a date.</summary>
    public static bool IsSummary(string cell) => Summary().IsMatch(cell);

    /// <summary>Whether the cell labels an average or a head count. Such a label can't be a person's name.</summary>
    public static bool IsStatistic(string cell) => Statistic().IsMatch(cell);

    /// <summary>
    /// Such as <c>All projects</c> or <c>Week 47</c>, which marks a total only if the numbers add up.
    /// </summary>
    public static bool IsGroup(string cell) => Group().IsMatch(ChineseText.Simplify(cell));

    [GeneratedRegex(
        "^(每?[日周月]?平均|[日人]均)|人[数數]$|^(head ?count|(daily|team) average)$",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex Statistic();

    [GeneratedRegex(
        @"^((all( (staff|people|users|annotators|employees|projects|tasks))?|everyone|overall|summary|team|week ?\d+|第.{1,2}周)|(全[部组员体天]|所有)(人员?|项目)?)$",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex Group();

    /// <summary>Rules out most cells quickly.</summary>
    [GeneratedRegex($"sum|{Total}|[计总]", RegexOptions.IgnoreCase)]
    private static partial Regex Mention();

    /// <summary>Email addresses and file names.</summary>
    [GeneratedRegex(@"@|\.\p{L}")]
    private static partial Regex NotALabel();

    [GeneratedRegex($"^(sum|(({Filler}) )*({Total})( ({Filler}))*|[本当每]?[日周月]?总?({Chinese})(工时)?( total)?)$")]
    private static partial Regex Whole();

    [GeneratedRegex($"^({Total}) | ({Total})$|^({Chinese})|({Chinese})( |$)")]
    private static partial Regex Partial();

    [GeneratedRegex("^(average|avg|mean|summ?a|somm?a|somme|сумма|平均值?):?$", RegexOptions.IgnoreCase)]
    private static partial Regex Summary();
}
