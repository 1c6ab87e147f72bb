using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Columns;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Spreadsheets.Doubts;

/// <summary>
/// Finds a cell that calls its row time off. The whole cell must say so, apart from numbers and a remark, because
/// <c>Holiday campaign</c> is work. Unlike <see cref="HoursTypes"/>, these words only make a row wait, so they can
/// change.
/// </summary>
sealed partial class TimeOffCells(TablePlan plan)
{
    /// <summary>A shorter row is an annotation, and a word such as <c>holiday</c> is its class.</summary>
    const double HoursMin = 0.25;

    const int CharactersMax = 60,
        CheckedMax = 10_000;

    const string Kinds =
        "absen(ces?|t|te|cia)|sick(ness)?|ill(ness)?|leave|holidays?|vacations?|u?pto|ooo|out of office|"
        + @"(time|days?) off|(off|rest) day|\w+ leave|furlough|"
        + "break|lunch|(mittags)?pau[sz][ae]|krank(heit|enstand|meldung|geschrieben|"
        + @"heitstag)?|\w*urlaub(stag)?|abwesen(d|heit)|feiertag|ferien|frei|elternzeit|(freizeit|zeit)ausgleich|"
        + "cong[eé]s?|malad(e|ie)|vacances|f[eé]ri[eé]|vacaciones|enferm(o|a|edad)|baja m[eé]dica|festivo|"
        + "feriado|permiso|aus[eê]n(cia|te)|d[ií]a libre|f[eé]rias|folga|doen(ça|te)|licen[çc]i?a|atestado|"
        + @"malattia|permesso|assen(za|te)|festività|ziek(te)?|\w*verlof|vakantie|afwezig|feestdag|vrije? dag|"
        + @"sjuk(dom|skriven|frånvaro)?|semester|\w*ledig(het)?|frånvaro|sy[gk](dom)?|fravær|orlov|fridag|"
        + "helligdag|(vuosi|kesä|sairaus)?loma|sairas|poissa(olo)?|dovolená|nemoc(enská)?|svátek|volno|urlop|"
        + "choroba|chorobowe|zwolnienie|nieobecność|święto|wolne|отпуск|больничный|болезнь|отгул|выходной|"
        + "прогул|отсутствие|відпустка|лікарняний|[iİ]zin(li)?|tatil|raporlu|(beteg)?szabadság|cuti|sakit|libur|"
        + @"nghỉ( phép| ốm| lễ)?|(请|休|病|事|年|年休|婚|产|陪产|丧|放|公|带薪|无薪)?假|\w{0,3}休暇|"
        + @"[调特公轮有代半全産育]?休|休(み|息|憩|日|息日)|午休|节假日|[缺欠]勤|病欠|旷工|有給|祝日|\w{0,2}휴가|"
        + "연차|반차|병가|결근|휴무|공휴일";

    const string Modifiers =
        "(un)?paid|annual|public|bank|national|personal|parental|[mp]aternity|medical|family|half|full|days?|on|"
        + "off|time|summer|christmas|easter|(un)?bezahlte?r?|halber|tag|kind|gesetzlicher|jour|arrêt|non|payés?|"
        + "sans|solde|annuels?|d[ií]a|de|por|no|sin|sueldo|pagad[oa]s?|m[eé]dic[oa]|(on)?betaa?ld|na|żądanie|"
        + "bezpłatny|wypoczynkowy|lekarskie|ежегодный|(не)?оплачиваемый|yıllık|ücretsiz|ücretli";

    static readonly Regex TimeOff = new(
        $"^off$|^(({Modifiers}) )*({Kinds})( ({Modifiers}|{Kinds}))*$",
        RegexOptions.ExplicitCapture
    );

    readonly int[] _columns =
    [
        .. from column in plan.Names.Index()
        where
            plan
                .Fields.FieldsAt(column.Index)
                .All(f => f is not (TableField.UserId or TableField.UserName or TableField.Status))
        where (NameHints.Of(column.Item) & (NameHint.Person | NameHint.Break)) == 0
        // With the parameter status= (no value), the user has chosen to count the rows that a status marks as time off.
        where
            plan.Mapping.ColumnOf(TableField.Status) != ""
            || !ColumnNames.Of(TableField.Status).Any(names => names.Contains(ChineseNames.Normalize(column.Item)))
        select column.Index,
    ];

    readonly Dictionary<string, bool> _checked = [];

    public string? Find(TableRow row, double hours) =>
        hours < HoursMin ? null : _columns.Select(index => row.At(index)).FirstOrDefault(IsTimeOff);

    bool IsTimeOff(string cell)
    {
        if (cell.Length is 0 or > CharactersMax || !cell.Any(char.IsLetter))
            return false;
        if (_checked.TryGetValue(cell, out var isTimeOff))
            return isTimeOff;
        var text = ChineseText.Simplify(cell).Split('(')[0];
        isTimeOff = TimeOff.IsMatch(
            ColumnNames.Normalize(WorkWithDetails().IsMatch(text) ? text : NumberOrRemark().Replace(text, " "))
        );
        if (_checked.Count < CheckedMax)
            _checked[cell] = isTimeOff;
        return isTimeOff;
    }

    /// <summary>In <c>Lunch 12:00-12:30</c> or <c>Holiday 2026</c>, the details show that the row is work.</summary>
    [GeneratedRegex(@"\d{4}|break|lunch|pau[sz][ae]|semester|休[憩息]|午休", RegexOptions.IgnoreCase)]
    private static partial Regex WorkWithDetails();

    [GeneratedRegex(@"\d+([.,:]\d+)?( ?h\b)?|(?<=\p{L}.*)([（:：,，]| [-–] ).*")]
    private static partial Regex NumberOrRemark();
}
