using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Spreadsheets.Columns;

/// <summary>Translates Chinese column names, so that the rules for English names apply to them.</summary>
static partial class ChineseNames
{
    const string Person = "(标注|标记|作业|操作|工作)(员|人员?|者|师)|员工|人员|用户|成员|使用者|执行人",
        Work = "(总|合计|[当每今本]?日|当天)?(实际|有效)?(工作|标注|标记|作业|出勤|上班|已?完成)?总?",
        Id = "(id|编号|编码|号)";

    /// <summary>The first pattern that matches the whole name applies.</summary>
    static readonly (Regex Pattern, string English)[] Names =
    [
        Name($"({Person})({Id}|工号|账号)|工号", "user id"),
        Name($"({Person})(姓名|名称)", "user name"),
        Name($"{Person}|用户名", "annotator"),
        Name("姓名|名字", ColumnNames.Name),
        Name("账号|邮箱", "email"),
        Name($"(项目|专案){Id}", "project id"),
        Name("(所属|所屬|标注)?(项目|专案)(名称?)?", "project"),
        Name("(数据|资料)集(名称?)?", "dataset"),
        Name($"任务{Id}", "task id"),
        Name("任务(名称?)?", "task"),
        Name("(文件|图片|档案?)名称?", "file name"),
        Name($"记录{Id}", "record id"),
        Name("序号|编号", "no"),
        Name("(工作|标注|作业|出勤|考勤|上班|填报)?日期(时间)?", "date"),
        Name("年?月份?", "month"),
        Name("开始日期", "start date"),
        Name("结束日期", "end date"),
        Name("完成(日期|时间)", "finished at"),
        Name("提交(日期|时间)", "submitted at"),
        Name("(工作|标注)?(开始|起始)(时间)?", "start time"),
        Name("(工作|标注)?结束(时间)?", "end time"),
        Name("(上班|签到)(打卡)?(时间)?", "clock in"),
        Name("(下班|签退)(打卡)?(时间)?", "clock out"),
        Name("(标注)?时间", ColumnNames.Time),
        Name($"{Work}(工时数?|小时数?|时数)", "hours"),
        Name($"{Work}分钟数?", "minutes"),
        Name($"{Work}(时长|用时|耗时)|工作时间", "duration"),
        Name("正常工时", "regular hours"),
        Name("加班(工时|时长|时数|时间)?", "overtime"),
        Name("(休息|午休)(时间|时长)?", "break"),
        Name("(标注|标记)总?(数量?|量|个数)", "count"),
        Name($"{Work}(框|拉框|对象|目标|物件)数量?", "objects"),
        Name($"{Work}(数量?|量|个数|件数|条数|产量)", "quantity"),
        Name($"{Work}(图片|图像|张|帧|题|任务)(数量?|量)", "items"),
        Name("(标注|标记)类型", "annotation type"),
        Name("工时类型", "hours type"),
        Name("类型|类别", "type"),
        Name("(任务|完成|标注|考勤|出勤)?状态", "status"),
        Name("(审核|质检)(状态|结果)", "task status"),
        Name("(审核|质检)(员|人员?|者)", "reviewer"),
        Name("单价|时薪|金额|金額|工资", "amount"),
    ];

    /// <summary>Like <see cref="ColumnNames.Normalize"/>, but <c>工時（分鐘）</c> becomes <c>duration min</c>.</summary>
    public static string Normalize(string column)
    {
        var plain = ColumnNames.Normalize(column);
        if (!ChineseText.HasHan(column) || column.Length > TableRows.NameCharactersMax)
            return plain;
        // Besides the name, there may be a unit, a note and an English translation.
        var (name, unit) = ("", (DurationUnit?)null);
        foreach (var word in Word().Matches(ChineseText.Simplify(column).ToLowerInvariant()).Select(m => m.Value))
            if (name.Length > 1 && DurationUnit.Find(ChineseText.Duration(word)) is { } found)
                unit = found;
            else if (
                name.Length > 1
                    ? word == "id" || (ChineseText.HasHan(word) && !Note().IsMatch(word))
                    : ChineseText.HasHan(word)
            )
                name += word;
        // In Break(分钟), only the unit is Chinese.
        if (DurationUnit.Find(ChineseText.Duration(name)) is { } only && plain.Any(char.IsAsciiLetter))
            return string.Join(
                ' ',
                plain.Split(' ').Where(w => DurationUnit.Find(ChineseText.Duration(w)) is null).Append(only.Name)
            );
        var english = Array.Find(Names, n => n.Pattern.IsMatch(name)).English;
        return english is null ? plain
            : unit is null ? english
            : $"{(english is "hours" or "minutes" ? "duration" : english)} {unit.Value.Name}";
    }

    static (Regex, string) Name(string pattern, string english) => (new Regex($"^({pattern})$"), english);

    [GeneratedRegex(@"[\u4e00-\u9fff]+|[a-z]+")]
    private static partial Regex Word();

    [GeneratedRegex("^([个张条框帧件题次]|单位|必填)$")]
    private static partial Regex Note();
}
