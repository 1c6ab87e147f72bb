using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Pipeline.Sinks.EventBlocks;

namespace Pipeline.Sinks.EventQueries;

/// <summary>A key's values as the texts of groups. Several codes can have the same text.</summary>
/// <param name="Codes">For each event, an index of the texts. The array can be longer than the block.</param>
/// <param name="Texts">Null for no value, an array, an object or a hidden text.</param>
readonly record struct Labels(ushort[] Codes, string?[] Texts)
{
    static readonly ushort[] Zeros = new ushort[Block.EventsMax];

    public static Labels Constant(string? text) => new(Zeros, [text]);

    public string? this[int row] => Texts[Codes[row]];
}

/// <summary>A column that queries share.</summary>
sealed class CachedColumn(Column column)
{
    /// <summary>The labels of more different numbers take too much memory to keep.</summary>
    const int KeptNumbersMax = 256;

    Tuple<Labels>? _labels;

    public Column Column => column;

    public int NumberCount { get; } = column.Numbers is { } all ? CountNumbers(all) : 0;

    /// <summary>Includes the labels that may be added.</summary>
    public long Bytes =>
        (column.Numbers is { } numbers ? (10L * numbers.Length) + (48 * Math.Min(numbers.Length, KeptNumbersMax)) : 0)
        + (2L * column.Codes?.Length ?? 0)
        + column.Texts.Sum(text => 40L + (2 * text.Length));

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    static int CountNumbers(double[] numbers)
    {
        var count = 0;
        foreach (var number in numbers)
            count += double.IsNaN(number) ? 0 : 1;
        return count;
    }

    /// <summary>The texts of the codes come first. Numbers have codes of their own after them.</summary>
    public Labels GetLabels()
    {
        if (_labels is { Item1: var kept })
            return kept;
        List<string?> texts = [null, null, "false", "true", .. column.Texts];
        // The runtime allows this cast between arrays of signed and unsigned integers.
        var codes = (ushort[]?)(object?)column.Codes;
        if (column.Numbers is { } numbers)
        {
            codes = new ushort[numbers.Length];
            Dictionary<(double, short), ushort> known = [];
            for (var row = 0; row < codes.Length; row++)
            {
                var code = column.Codes?[row] ?? Column.None;
                if (double.IsNaN(numbers[row]))
                {
                    codes[row] = (ushort)code;
                    continue;
                }
                ref var label = ref CollectionsMarshal.GetValueRefOrAddDefault(
                    known,
                    (numbers[row], code),
                    out var exists
                );
                if (!exists)
                {
                    label = (ushort)texts.Count;
                    texts.Add(column[row].Label);
                }
                codes[row] = label;
            }
        }
        var labels = codes is null ? Labels.Constant(null) : new(codes, [.. texts]);
        if (texts.Count <= Column.FirstText + column.Texts.Length + KeptNumbersMax)
            _labels = new(labels);
        return labels;
    }
}
