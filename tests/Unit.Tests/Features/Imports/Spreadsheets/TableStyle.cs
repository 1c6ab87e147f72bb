using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Pipeline.Unit.Tests.Features.Imports.Spreadsheets;

/// <summary>One row of a team's spreadsheet.</summary>
sealed record ListedWork(string User, string Project, DateTime At, string Type, int Count, double Minutes);

/// <summary>Writes a table in a style that is chosen at random from the many that people and programs use.</summary>
sealed class TableStyle(Random random)
{
    static readonly string[][] Headers =
    [
        ["user_id", "project_id", "timestamp", "type", "count", "minutes"],
        ["Annotator", "Project", "Finished at", "Label", "Objects", "Time (min)"],
        ["WORKER ", "PROJECT", "DATE", "SHAPE TYPE", "ANNOTATIONS", "MINUTES"],
        ["E-Mail", "Project name", "Completed on:", "Category", "Number of objects", "Duration [min]"],
    ];

    static readonly string[] Dates =
    [
        "yyyy-MM-dd HH:mm:ss",
        "yyyy-MM-ddTHH:mm:ss",
        "yyyy/MM/dd HH:mm:ss",
        "dd.MM.yyyy HH:mm:ss",
        "d/M/yyyy H:mm:ss",
        "M/d/yyyy h:mm:ss tt",
        "M/d/yy HH:mm:ss",
        "d MMM yyyy HH:mm:ss",
        "dddd, d MMMM yyyy HH:mm:ss",
        "serial",
    ];

    readonly string[] _header = Pick(random, Headers);
    readonly string _date = Pick(random, Dates);
    readonly char _separator = Pick(random, [',', ';', '\t', '|']);
    readonly string _lineEnd = Pick(random, ["\n", "\r\n", "\r"]);
    readonly char _decimal = Pick(random, ['.', ',']);
    readonly string _group = Pick(random, ["", "", "group", " ", "\u00A0", "'"]);
    readonly int[] _order = [.. Enumerable.Range(0, 6).OrderBy(_ => random.Next())];
    readonly int _duration = random.Next(4);
    readonly bool _quotesAll = random.Next(3) == 0,
        _hasSeparateTime = random.Next(4) == 0,
        _isJson = random.Next(6) == 0;

    public override string ToString() =>
        $"{string.Join(_separator, _header)}, {_date}, {_decimal}, [{_group}], {_duration}, time apart: {_hasSeparateTime}, JSON: {_isJson}";

    static T Pick<T>(Random random, T[] from) => from[random.Next(from.Length)];

    public byte[] Write(IReadOnlyList<ListedWork> work)
    {
        if (_isJson)
            return Encoding.UTF8.GetBytes(string.Concat(work.Select(w => Json(w) + _lineEnd.Replace('\r', '\n'))));
        var text = new StringBuilder();
        if (random.Next(4) == 0)
            text.Append(CultureInfo.InvariantCulture, $"sep={_separator}{_lineEnd}");
        else if (random.Next(3) == 0)
            text.Append(CultureInfo.InvariantCulture, $"Work, of \"December\"; as of today{_lineEnd}{_lineEnd}");
        Line(text, [.. _header, .. _hasSeparateTime ? ["Time"] : (string[])[], "", "Comment"]);
        foreach (var w in work)
        {
            if (random.Next(5) == 0)
                Line(text, ["", "", "", "", "", "", ""]);
            var at = Time(w.At);
            Line(
                text,
                [
                    Pad(w.User),
                    w.Project,
                    _hasSeparateTime ? at.Date : $"{at.Date} {at.Clock}".Trim(),
                    Pad(w.Type),
                    Number(w.Count),
                    Duration(w.Minutes),
                    .. _hasSeparateTime ? [at.Clock] : (string[])[],
                    "",
                    random.Next(4) == 0 ? $"two{_lineEnd}lines; \"of\", text" : "",
                ]
            );
        }
        if (random.Next(2) == 0)
            Line(text, ["Total", "", "", "", Number(work.Sum(w => w.Count)), "", ""]);
        return Encode(text.ToString());
    }

    string Pad(string text) => random.Next(6) == 0 ? $" {text}  " : text;

    byte[] Encode(string text)
    {
        Encoding[] encodings = [new UTF8Encoding(false), new UTF8Encoding(true), Encoding.Unicode, Encoding.UTF32];
        var encoding = Pick(random, encodings);
        return [.. encoding.Preamble, .. encoding.GetBytes(text)];
    }

    void Line(StringBuilder text, string[] cells)
    {
        var ordered = _order.Select(i => cells[i]).Concat(cells.Skip(_order.Length));
        text.AppendJoin(_separator, ordered.Select(Quote)).Append(_lineEnd);
    }

    string Quote(string cell) =>
        _quotesAll || cell.IndexOfAny([_separator, '"', '\n', '\r']) >= 0
            ? $"\"{cell.Replace("\"", "\"\"", StringComparison.Ordinal)}\""
            : cell;

    (string Date, string Clock) Time(DateTime at)
    {
        if (_date == "serial")
        {
            var days = (at - new DateTime(1899, 12, 30)).TotalDays;
            return _hasSeparateTime
                ? (Fixed(Math.Floor(days), "0"), Fixed(days % 1, "0.0000000000"))
                : (Fixed(days, "0.0000000000"), "");
        }
        var text = at.ToString(_date, CultureInfo.InvariantCulture);
        var clock = text.LastIndexOfAny([' ', 'T'], text.IndexOf(':', StringComparison.Ordinal));
        return _hasSeparateTime ? (text[..clock], text[(clock + 1)..]) : (text, "");
    }

    string Number(double number)
    {
        var text = number.ToString("#,0.##", CultureInfo.InvariantCulture);
        var group = _group == "group" ? (_decimal == '.' ? "," : ".") : _group;
        return text.Replace(",", "~", StringComparison.Ordinal)
            .Replace('.', _decimal)
            .Replace("~", group, StringComparison.Ordinal);
    }

    string Fixed(double number, string format) =>
        number.ToString(format, CultureInfo.InvariantCulture).Replace('.', _decimal);

    string Duration(double minutes) =>
        _duration switch
        {
            0 => $"{Number(minutes)} min",
            1 => TimeSpan.FromMinutes(minutes).ToString("c", CultureInfo.InvariantCulture),
            2 => $"{(int)minutes / 60}h {Number(minutes % 60)}m",
            _ => Number(minutes),
        };

    string Json(ListedWork work) =>
        new JsonObject
        {
            ["user"] = new JsonObject { ["id"] = work.User },
            [_header[1]] = work.Project,
            [_header[2]] = work.At.ToString("s", CultureInfo.InvariantCulture),
            [_header[3]] = work.Type,
            [_header[4]] = work.Count,
            [_header[5]] = work.Minutes,
            ["tags"] = new JsonArray("a"),
        }.ToJsonString(new JsonSerializerOptions { WriteIndented = false });
}
