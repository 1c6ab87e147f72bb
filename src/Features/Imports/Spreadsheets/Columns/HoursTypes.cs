namespace Pipeline.Features.Imports.Spreadsheets.Columns;

/// <summary>The kinds of hours in timesheets, whose column is often just named <c>Type</c>.</summary>
static class HoursTypes
{
    static readonly HashSet<string> Work = Words(
        "regular, regular hours, reg, overtime, overtime hours, ot, double time, night shift, day shift, on call, "
            + "work, billable, non billable, annotation, annotating, labeling, labelling, review, qa, meeting, "
            + "training, admin, 正常, 加班, 出勤, 白班, 夜班, 标注, 审核, 质检, 培训, 会议"
    );

    static readonly HashSet<string> TimeOff = Words(
        "break, lunch, lunch break, pause, holiday, public holiday, vacation, sick, sick leave, sick day, leave, "
            + "annual leave, paid leave, unpaid leave, pto, time off, paid time off, day off, absence, off, absent, "
            + "on leave, bank holiday, rest day, weekend, 休, 假, 休息, 午休, 休假, 请假, 病假, 事假, 年假, 调休, "
            + "特休, 公休, 轮休, 放假, 婚假, 产假, 丧假, 休息日, 节假日, 缺勤, 旷工"
    );

    public static bool IsKnown(string text) => Contains(Work, text) || IsTimeOff(text);

    public static bool IsTimeOff(string text) => Contains(TimeOff, text);

    static bool Contains(HashSet<string> words, string text) =>
        text.Length > 0 && words.Contains(ColumnNames.Normalize(Cells.ChineseText.Simplify(text)));

    static HashSet<string> Words(string words) => [.. words.Split(", ")];
}
