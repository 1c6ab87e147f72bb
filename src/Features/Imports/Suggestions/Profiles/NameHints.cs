using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Columns;

namespace Pipeline.Features.Imports.Suggestions.Profiles;

/// <summary>What a word in a column's name suggests. A name can have several hints.</summary>
[Flags]
enum NameHint
{
    None = 0,
    Person = 1 << 0,

    /// <summary>A word for "name". It can be the name of anything, but is often a person's.</summary>
    Name = 1 << 1,
    Project = 1 << 2,
    Task = 1 << 3,
    Id = 1 << 4,
    Date = 1 << 5,
    Start = 1 << 6,
    End = 1 << 7,

    /// <summary>Either a time of day or a duration.</summary>
    Time = 1 << 8,
    Duration = 1 << 9,
    Break = 1 << 10,
    Count = 1 << 11,
    Label = 1 << 12,
    Gold = 1 << 13,
    Question = 1 << 14,

    /// <summary>A value that is computed from other columns, such as a majority or a balance.</summary>
    Derived = 1 << 15,

    /// <summary>Money, or anything else that rules out both working time and an answer.</summary>
    Unrelated = 1 << 16,

    /// <summary>Text about the row, such as a comment or a place.</summary>
    Detail = 1 << 17,
}

/// <summary>
/// Words in column names. They only rank columns whose content fits, and only for a suggestion. So unlike
/// <see cref="ColumnNames"/>, they can change without affecting stored rows.
/// </summary>
static partial class NameHints
{
    /// <summary>Each pattern must match the start of a word. A space after it marks the end of the word.</summary>
    static readonly (NameHint Hint, Regex Pattern)[] Words =
    [
        Hint(
            NameHint.Person,
            "user|an+otat(or|eur)|an+otador|ann |worker|turker|labell?er|rater|coder|judge |assessor|evaluator|grader|"
                + "reviewer|reader|observer|expert |participant|respondent|contributor|performer|volunteer|student|"
                + "employ[eé]|emp |staff|member|person|author|owner|assign(ee|ed)|developer|resource|who |e? ?mail|"
                + "session id|mitarbeite|benutzer|bearbeiter|wer |utilisateur|salarié|qui |usu[aá]ri|emplead|"
                + "funcion[aá]ri|col+abora[dt]|m[ie]+mbr|integrante|respons[aá][bv]|aut(eu|o)r |medewerker|gebruiker|"
                + "wie |tekijä|henkilö|kuka|člen|osoba|pracownik|kto|сотрудник|пользовател|исполнител|фио|"
                + @"\w*(氏名|担当|社員|작업자)"
        ),
        Hint(
            NameHint.Name,
            "((vor|nach|sur)?name|(pr[eé])?nom|nombre|apellidos?|(sobre|cog)?nome|(voor|achter)?naam|namn|navn|nimi|jméno|имя|名前|이름|성명) "
        ),
        Hint(
            NameHint.Project,
            "pro[jyg]e[ck]?t|prosjekt|client|customer|kunde|klant|проект|プロジェクト|案件|프로젝트"
        ),
        Hint(
            NameHint.Task,
            "task|item|unit |example|sample|instance|doc|sent|segment|seg |tweet|post |image|img|file|url|clip|video|"
                + "audio|stimul|utterance|text|hit |input|pair|tarea|taref|t[aâ]che|aufgabe|issue|ticket|задач"
        ),
        Hint(
            NameHint.Id,
            @"(ids?|(?!\w*(valid|paid|david|hybrid))\w{3,}ids?|uu?id|guid|key|code|no|nr|num|number|identifier|order|position|trial|index|idx|row|hash|unnamed) "
        ),
        Hint(
            NameHint.Date,
            @"dat(e|um|a|o) |day |tag |jour |fecha|d[ií]a |dag |päivä|pvm|when|wann|tarih|дата|\w*(日付|年月日|날짜)"
        ),
        Hint(
            NameHint.Start,
            @"start|begin|(from|von|de|da|van|od|desde) |(^|(time|clock|check|punch|log) ?)in |kommen|\w*(beginn|anfang)|"
                + @"d[eé]but|arriv|in[ií][cz]i|entra[dt]|ingreso|alku|aloitus|начало|\w*(開始|始業|出勤|시작)"
        ),
        Hint(
            NameHint.End,
            @"(ende?|ended|to|bis|until|tot|do|hasta|fi[nm]|fine) |(time|clock|check|punch|log)? ?out |stop|finish|"
                + @"gehen|arbeitsende|d[eé]part |sa[ií]da|salida|t[eé]rmino|uscita|eind|slut|lop[pe]|kon[i]?ec|конец|"
                + @"оконч|\w*(終了|終業|退勤|종료)"
        ),
        Hint(
            NameHint.Time,
            @"time|\w*zeit|temps|t[i]?empo|\w*tijd|\w*aika|tid |[cč]z?as |hora |heure |время|\w*(时间|時間)|시간"
        ),
        Hint(
            NameHint.Duration,
            $@"^h |(?!h )({InformalDurations.Hours}|{InformalDurations.Minutes}|sec(ond)?s?|sekunden?|segundos?|ms) |dura[tcçz]|\w*dauer|dur[eé]e|duur|kesto|"
                + @"\w*spent|elapsed|effort|worked|overtime|how long|lead time|\w*aufwand|arbeitszeit|długość|длительн|затрач|\w*工数"
        ),
        Hint(
            NameHint.Break,
            @"breaks? |lunch|meal|mittag |\w*pau[sz][ae]|rest |rast |przerw|idle|downtime|interval|almo[cç]|descanso|tauko|перерыв|休憩"
        ),
        Hint(
            NameHint.Count,
            "count |quantit|qty|(number|no|nr|amount) of|num |total number|anzahl|menge|cantidad|aantal|количеств"
        ),
        Hint(
            NameHint.Label,
            "(?!.* (users?|type|status|ids?|source|count|item|stimulus) $)(labels? |answers? |ans |respon(se|ses) |choice|class |annotations? |ratings? |judge?ments? |votes? |scores? |"
                + "grade |stars |output|verdict|decision|value |标签)"
        ),
        Hint(NameHint.Gold, "gold|truth|true |gt |correct (label|answer)|expected"),
        Hint(NameHint.Question, "question|criteri|aspect|dimension|attribute|metric|measure|property|variable|facet"),
        Hint(
            NameHint.Derived,
            "major|consensus|final|adjudicat|agree|mean |avg|average|median|std dev|max|predict|saldo|balance|cumul|"
                + "running|remain|diff|overtime|überstunden|horas extra|leave|sick|vacation|wochenst|weekly|残業|结论|最终|결론"
        ),
        Hint(
            NameHint.Unrelated,
            @"rate |hourly|amount (?!of)|price|cost|wage|salary|pay |reward|bonus|usd|eur |gbp|per (hour|hr|h|minute) |"
                + @"\w*(tarief|satz|lohn|betrag)|valor|precio|prix|percent|confiden|trust|accuracy|estim|planned|"
                + "schedul|soll|target hours|birth|hired? |modified|updated|expir|approval|reviewed|assigned at|zone|offset|(audio|video|clip) (dura|len|sec|min)"
        ),
        Hint(
            NameHint.Detail,
            @"desc|comment|notes? |remark|summary|feedback|reason|explan|title|activ|t[aä]tigkeit|\w*beschreib|bemerk|"
                + "komment|omschrijv|ativi|observa|what|was |locat|place|city|country|status|type |categor|depart|"
                + "week|woche|sem[ai]+n|month|monat|year|jahr|sprint|version|priority|phone|zip|zone|width|height|[xy] |"
                + "age |gender|sex |описан|коммент|内容|備考|备注"
        ),
    ];

    public static NameHint Of(string name)
    {
        // "rater1" has the word rater, and "HITId" the word id.
        var words = $"{Digits().Replace(ChineseNames.Normalize(name), " ").Trim()} ";
        return Words.Where(w => w.Pattern.IsMatch(words)).Aggregate(NameHint.None, (all, w) => all | w.Hint);
    }

    /// <summary>The unit of a column of durations, or null if its name has none.</summary>
    public static DurationUnit? UnitIn(string name) =>
        ColumnGuesses.UnitIn(ChineseNames.Normalize(name))
        ?? (
            MinuteWord().IsMatch(ColumnNames.Normalize(name)) ? DurationUnit.Minutes
            : HourWord().IsMatch(ColumnNames.Normalize(name)) ? DurationUnit.Hours
            : null
        );

    static (NameHint, Regex) Hint(NameHint hint, string pattern) =>
        (hint, new Regex($"(?<=^| )({pattern})", RegexOptions.ExplicitCapture));

    [GeneratedRegex("[0-9 ]+")]
    private static partial Regex Digits();

    [GeneratedRegex($@"\b({InformalDurations.Hours})\b")]
    private static partial Regex HourWord();

    [GeneratedRegex($@"\b({InformalDurations.Minutes})\b")]
    private static partial Regex MinuteWord();
}
