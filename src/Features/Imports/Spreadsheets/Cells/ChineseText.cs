using System.Text.RegularExpressions;

namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>Rewrites Chinese durations, times and statuses in the forms that the other parsers read.</summary>
static partial class ChineseText
{
    /// <summary>Each traditional character in the words that we know, followed by its simplified form.</summary>
    const string Pairs =
        "標标註注員员項项專专稱称時时間间長长數数開开結结狀状態态務务號号編编審审類类別别鐘钟個个點点週周圖图張张幀帧條条"
        + "總总計计匯汇彙汇實实際际業业戶户帳账賬账據据資资產产質质檢检過过駁驳進进簽签錄录記记對对題题檔档請请調调節节"
        + "曠旷棄弃訓训會会議议萬万執执負负責责當当單单郵邮遲迟處处驗验絕绝報报為为";

    static readonly Dictionary<char, char> Simplified = Pairs.Chunk(2).ToDictionary(p => p[0], p => p[1]);

    public static bool HasHan(string text) => text.AsSpan().ContainsAnyInRange('\u4e00', '\u9fff');

    /// <summary>Also converts full-width characters. Use it to compare words, and never for stored names.</summary>
    public static string Simplify(string text) =>
        HasHan(text) ? string.Concat(CellText.Ascii(text).Select(c => Simplified.GetValueOrDefault(c, c))) : text;

    /// <summary><c>2小时30分</c> becomes <c>2h30min</c>.</summary>
    public static string Duration(string text) =>
        Unit()
            .Replace(HalfHour().Replace(Digits(Simplify(text)), m => m.Index == 0 ? "30min" : "h30min"), m =>
                m.Value switch
                {
                    "毫秒" => "ms",
                    ['秒', ..] => "s",
                    ['分', ..] => "min",
                    _ => "h",
                }
            );

    /// <summary><c>2026年11月3号 周二 下午2点半</c> becomes <c>2026年11月3日 14:30:00</c>.</summary>
    public static string Time(string text)
    {
        text = Weekday().Replace(Simplify(text).Replace('号', '日'), " ");
        return Clock().Replace(SpaceInDate().Replace(text, ""), To24Hours).Trim();
    }

    /// <returns>The text itself if it isn't a known status.</returns>
    public static string Status(string text) =>
        Simplify(text).Replace("已", "") switch
        {
            "完成" or "标注" or "标注完成" => "done",
            "提交" or "待审核" or "审核中" or "待质检" or "待验收" => "submitted",
            "通过" or "审核通过" or "质检通过" or "验收通过" or "验收" or "合格" => "approved",
            "驳回" or "退回" or "打回" or "拒绝" or "返工" or "不通过" or "未通过" or "审核不通过" or "不合格" =>
                "rejected",
            "进行中" or "标注中" or "处理中" or "未完成" => "in progress",
            "未开始" or "待标注" or "待处理" => "to do",
            "跳过" => "skipped",
            _ => text,
        };

    static string Digits(string text) =>
        Numeral()
            .Replace(text, m => m.Value is "两" or "兩" ? "2" : $"{"一二三四五六七八九十".IndexOf(m.Value[0]) + 1}");

    static string To24Hours(Match clock)
    {
        string Part(string name) => clock.Groups[name].Value.PadLeft(2, '0');
        var hour = int.Parse(Part("h"), CultureInfo.InvariantCulture);
        var period = clock.Groups["period"].Value;
        hour = (period, hour) switch
        {
            ("下午" or "傍晚", < 12) or ("中午", < 6) or ("晚上" or "晚" or "夜里", >= 5 and <= 12) => hour + 12,
            ("上午" or "凌晨", 12) => 0,
            _ => hour,
        };
        var minutes = clock.Groups["half"].Success ? "30" : Part("m");
        return $" {hour}:{minutes}:{Part("s")}{(period.Length > 0 && hour is > 0 and < 12 ? " AM" : "")}";
    }

    const string Period = "(?<period>上午|下午|中午|早上|早晨|凌晨|傍晚|晚上|夜里|早|晚)";

    [GeneratedRegex(
        $@"{Period}?\s?(?<![0-9:+-])(?<h>[0-9]{{1,2}})"
            + "(:(?<m>[0-9]{2})(:(?<s>[0-9]{2}))?|[点时]((?<half>半)|[整钟]|(?<m>[0-9]{1,2})分?((?<s>[0-9]{1,2})秒)?)?)"
            + $@"(\s?{Period})?"
    )]
    private static partial Regex Clock();

    [GeneratedRegex(@"\(?(星期|周)[一二三四五六日天]\)?|\([一二三四五六日]\)")]
    private static partial Regex Weekday();

    [GeneratedRegex(@"\s(?=[年月日])")]
    private static partial Regex SpaceInDate();

    [GeneratedRegex("^[一二两兩三四五六七八九十](?=个|小时)")]
    private static partial Regex Numeral();

    [GeneratedRegex("个?半个?小时|个?小时半")]
    private static partial Regex HalfHour();

    [GeneratedRegex("个?[小工]?时|分钟?|毫秒|秒钟?")]
    private static partial Regex Unit();
}
