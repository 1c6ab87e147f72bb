using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Pipeline.Sinks.EventBlocks;

/// <summary>One key's values, with an array element for each event of the block.</summary>
/// <param name="Numbers">NaN where the value isn't a number. Null if none is.</param>
/// <param name="Codes">
/// A constant of this class, or from <see cref="FirstText"/> on, one of the texts. A number has a code only if it has an
/// exact text. Null if no value has a code.
/// </param>
sealed record Column(double[]? Numbers, short[]? Codes, string[] Texts)
{
    public const short None = 0,
        ArrayOrObject = 1,
        False = 2,
        True = 3,
        FirstText = 4;

    /// <summary>Selects a column from <c>event_columns</c>.</summary>
    public const string Sql = "array_send(numbers), array_send(codes), texts";

    public static readonly Column Empty = new(null, null, []);

    public static Column Of(List<FieldValue> values, int events)
    {
        double[]? numbers = null;
        short[]? codes = null;
        // A number's text and an equal string get different codes, because only the string can be hidden.
        Dictionary<string, short> strings = [],
            digits = [];
        List<string> texts = [];
        foreach (var (kind, number, text, row) in values)
        {
            if (kind == JsonTokenType.Number)
            {
                if (numbers is null)
                    Array.Fill(numbers = GC.AllocateUninitializedArray<double>(events), double.NaN);
                numbers[row] = number;
                if (text is null)
                    continue;
            }
            (codes ??= new short[events])[row] =
                text is not null ? GetCode(kind == JsonTokenType.Number ? digits : strings, text)
                : kind == JsonTokenType.True ? True
                : kind == JsonTokenType.False ? False
                : ArrayOrObject;
        }
        return new(numbers, codes, [.. texts]);

        short GetCode(Dictionary<string, short> known, string text)
        {
            ref var code = ref CollectionsMarshal.GetValueRefOrAddDefault(known, text, out var exists);
            if (!exists)
            {
                code = (short)(FirstText + texts.Count);
                texts.Add(text);
            }
            return code;
        }
    }

    /// <returns>A value of the kind <see cref="JsonTokenType.None"/> if the event has none.</returns>
    public FieldValue this[int row]
    {
        get
        {
            var (number, code) = (Numbers?[row] ?? double.NaN, Codes?[row] ?? None);
            var kind = code switch
            {
                _ when !double.IsNaN(number) => JsonTokenType.Number,
                None => JsonTokenType.None,
                ArrayOrObject => JsonTokenType.Null,
                False => JsonTokenType.False,
                True => JsonTokenType.True,
                _ => JsonTokenType.String,
            };
            return new(kind, number, code >= FirstText ? Texts[code - FirstText] : null, row);
        }
    }

    /// <summary>Reads the three columns of <see cref="Sql"/>.</summary>
    public static Column Read(NpgsqlDataReader reader, int first) =>
        new(
            ReadArray(reader, first, static bytes => BinaryPrimitives.ReadDoubleBigEndian(bytes)),
            ReadArray(reader, first + 1, static bytes => BinaryPrimitives.ReadInt16BigEndian(bytes)),
            reader.IsDBNull(first + 2) ? [] : reader.GetFieldValue<string[]>(first + 2)
        );

    /// <summary>
    /// Reads an array's binary format: a header, and each element after its length. Npgsql's reader of arrays takes longer
    /// than PostgreSQL needs to send them.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    static T[]? ReadArray<T>(NpgsqlDataReader reader, int index, Func<ReadOnlySpan<byte>, T> read)
        where T : unmanaged
    {
        const int HeaderBytes = 20;
        if (reader.IsDBNull(index))
            return null;
        using var stream = reader.GetStream(index);
        var (length, step) = ((int)stream.Length, 4 + Unsafe.SizeOf<T>());
        var bytes = ArrayPool<byte>.Shared.Rent(length);
        stream.ReadExactly(bytes, 0, length);
        var values = GC.AllocateUninitializedArray<T>((length - HeaderBytes) / step);
        for (var i = 0; i < values.Length; i++)
            values[i] = read(bytes.AsSpan(HeaderBytes + (i * step) + 4));
        ArrayPool<byte>.Shared.Return(bytes);
        return values;
    }
}
