using System.Xml;
using static Pipeline.Features.Imports.Workbooks.WorkbookLimits;

namespace Pipeline.Features.Imports.Workbooks;

/// <summary>
/// What a first pass over a sheet's XML finds: its real size, and what the library doesn't report. The library returns
/// null for an error and for a formula without a value, which would silently become an empty cell.
/// </summary>
sealed class SheetSurvey(int number, string name, bool isHidden)
{
    /// <summary>The text of a formula whose result wasn't saved. Some libraries write such files.</summary>
    public const string NotCalculated = "#NOT_CALCULATED!";

    const int RowsMax = 1_048_576,
        ColumnsMax = 16_384,
        ErrorCharactersMax = 20;

    int _row,
        _column,
        _lastColumn;
    bool _isRowHidden;
    string? _type,
        _element;

    /// <summary>The position of its tab, from 1.</summary>
    public int Number => number;

    public string Name => name;

    public bool IsHidden => isHidden;

    /// <summary>The last row that has a value, from 1. It is 0 for an empty sheet or a chart.</summary>
    public int Rows { get; private set; }

    /// <summary>The last column that has a value, from 1.</summary>
    public int Columns { get; private set; }

    /// <summary>The size of the sheet including cells that are formatted but empty.</summary>
    public long Area => (long)_row * Math.Max(1, _lastColumn);

    /// <summary>The number of hidden rows that have a value.</summary>
    public int HiddenRows { get; private set; }

    /// <summary>The text of error cells, by row and column from 1.</summary>
    public Dictionary<(int Row, int Column), string> Errors { get; } = [];

    /// <param name="sharedLengths">The length of each shared string.</param>
    public void Read(WorkbookArchive archive, string path, List<int> sharedLengths)
    {
        foreach (var xml in archive.Read(path))
            if (xml.NodeType == XmlNodeType.Element)
                ReadElement(xml);
            else if (xml.NodeType is XmlNodeType.Text or XmlNodeType.CDATA && _element is "v" or "t")
            {
                ReadValue(xml);
                if (_type == "s" && int.TryParse(xml.Value, CultureInfo.InvariantCulture, out var index))
                    archive.Expand(sharedLengths.ElementAtOrDefault(index));
            }
    }

    void ReadElement(XmlReader xml)
    {
        _element = xml.LocalName;
        if (_element == "row" && xml.Depth == 2)
        {
            var row = int.TryParse(xml.GetAttribute("r"), CultureInfo.InvariantCulture, out var r) ? r : _row + 1;
            if (row <= _row)
                throw WorkbookException.Damaged();
            Check(row, RowsMax, "rows");
            (_row, _column, _isRowHidden) = (row, 0, xml.GetAttribute("hidden") is "1" or "true");
        }
        else if (_element == "c" && xml.Depth == 3)
        {
            (_column, _type) = (ColumnOf(xml.GetAttribute("r")) ?? _column + 1, xml.GetAttribute("t"));
            Check(_column, ColumnsMax, "columns");
            _lastColumn = Math.Max(_lastColumn, _column);
        }
        // A formula of the type "str" without a value has returned the empty string.
        else if (_element == "f" && xml.Depth == 4 && _column > 0 && _type != "str")
            SetError(NotCalculated);
    }

    void ReadValue(XmlReader xml)
    {
        Errors.Remove((_row, _column));
        // #N/A is how a lookup says that there is no value.
        if (_type == "e" && xml.Value != "#N/A")
            SetError(xml.Value.Length <= ErrorCharactersMax ? xml.Value : "#ERROR!");
        else
            Include();
    }

    void SetError(string text)
    {
        Errors[(_row, _column)] = text;
        Check(Errors.Count, ErrorCells, "cells with errors");
        Include();
    }

    void Include()
    {
        if (_isRowHidden && Rows < _row)
            HiddenRows++;
        (Rows, Columns) = (_row, Math.Max(Columns, _column));
    }

    /// <returns>The column of a reference such as <c>AB12</c>, from 1.</returns>
    static int? ColumnOf(string? reference)
    {
        var column = 0;
        foreach (var c in reference ?? "")
        {
            if (!char.IsAsciiLetterUpper(c))
                break;
            column = (column * 26) + c - 'A' + 1;
            Check(column, ColumnsMax, "columns");
        }
        return column > 0 ? column : null;
    }
}
