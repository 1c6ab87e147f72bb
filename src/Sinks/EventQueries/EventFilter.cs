using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Sinks.EventBlocks;

namespace Pipeline.Sinks.EventQueries;

/// <summary>Valid filters, prepared for blocks. <c>EventFilters.sql</c> gives them the same meaning.</summary>
sealed partial class EventFilter
{
    readonly List<Test> _tests = [];

    /// <param name="scope">Its person and project must match too, whatever the filters are.</param>
    public EventFilter(IEnumerable<KeyFilter> filters, EventAccess access, EventQuery? scope = null)
    {
        foreach (var (key, values) in scope?.GetScope() ?? [])
            _tests.Add(
                new OneOf(key, values.Select(value => $@"\{(key == "user_id" ? access.GetPerson(value) : value)}"))
            );
        foreach (var same in filters.GroupBy(filter => (filter.Key, filter.Operator)))
            if (same.Key.Operator == "=")
                _tests.Add(new OneOf(same.Key.Key, same.Select(filter => filter.Value)));
            else
                _tests.AddRange(
                    same.Select<KeyFilter, Test>(filter =>
                        filter.IsComparison ? new Range(filter) : new OneOf(filter.Key, [filter.Value], isNegated: true)
                    )
                );
    }

    public IEnumerable<string> Keys => _tests.Select(test => test.Key);

    public bool IsEmpty => _tests.Count == 0;

    /// <summary>Whether an array or an object passes every filter of its field.</summary>
    public bool PassesArrays { get; init; }

    /// <returns>The rows that pass, in their order.</returns>
    public ReadOnlyMemory<ushort> Apply(BlockView block, ReadOnlyMemory<ushort> rows)
    {
        ushort[]? kept = null;
        foreach (var test in _tests)
        {
            if (rows.IsEmpty)
                break;
            kept ??= GC.AllocateUninitializedArray<ushort>(rows.Length);
            rows = kept.AsMemory(0, test.Keep(block, rows.Span, kept, PassesArrays));
        }
        return rows;
    }

    abstract class Test(string key)
    {
        public string Key => key;

        /// <param name="kept">Receives the rows that pass. It can be the memory of <paramref name="rows"/>.</param>
        public abstract int Keep(BlockView block, ReadOnlySpan<ushort> rows, ushort[] kept, bool passesArrays);
    }

    sealed class Range(KeyFilter filter) : Test(filter.Key)
    {
        readonly (double Min, double Max) _range = (filter.Operator, filter.Number!.Value) switch
        {
            (">", var number) => (Math.BitIncrement(number), double.PositiveInfinity),
            (">=", var number) => (number, double.PositiveInfinity),
            ("<", var number) => (double.NegativeInfinity, Math.BitDecrement(number)),
            (_, var number) => (double.NegativeInfinity, number),
        };

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        public override int Keep(BlockView block, ReadOnlySpan<ushort> rows, ushort[] kept, bool passesArrays)
        {
            var (column, (min, max), count) = (block.GetColumn(Key), _range, 0);
            if (passesArrays)
            {
                foreach (var row in rows)
                    if (
                        column[row] is var value
                        && (value.Kind == JsonTokenType.Null || value.Number >= min && value.Number <= max)
                    )
                        kept[count++] = row;
            }
            else if (column.Numbers is { } numbers)
                foreach (var row in rows)
                {
                    // This has no branch on a value, which the processor would often mispredict.
                    kept[count] = row;
                    count += (numbers[row] >= min ? 1 : 0) & (numbers[row] <= max ? 1 : 0);
                }
            return count;
        }
    }

    /// <param name="values">As filters spell them.</param>
    sealed partial class OneOf : Test
    {
        readonly HashSet<string> _texts = [];
        readonly HashSet<double> _fractions = [];
        readonly HashSet<bool> _booleans = [];
        readonly bool _hasNull,
            _isNegated;

        public OneOf(string key, IEnumerable<string> values, bool isNegated = false)
            : base(key)
        {
            _isNegated = isNegated;
            foreach (var value in values)
            {
                if (value == "null")
                {
                    _hasNull = true;
                    continue;
                }
                var isExact = value.StartsWith('\\');
                _texts.Add(FieldValue.Shorten(isExact ? value[1..] : value));
                if (isExact || !EventQuery.IsField(key))
                    continue;
                if (Fraction().IsMatch(value))
                    _fractions.Add(double.Parse(value, CultureInfo.InvariantCulture) + 0.0);
                else if (value.ToUpperInvariant() is "TRUE" or "FALSE")
                    _booleans.Add(bool.Parse(value));
            }
        }

        public override int Keep(BlockView block, ReadOnlySpan<ushort> rows, ushort[] kept, bool passesArrays)
        {
            var (codes, texts) = block.GetLabels(Key);
            var firstNumber =
                _fractions.Count == 0 ? texts.Length : Column.FirstText + block.GetColumn(Key).Texts.Length;
            var passes = new bool[texts.Length];
            for (var code = 0; code < texts.Length; code++)
                passes[code] =
                    passesArrays && code == Column.ArrayOrObject
                    || _isNegated != Matches(texts[code], code, isNumber: code >= firstNumber);
            return Keep(rows, codes, passes, kept);
        }

        /// <summary>An array or an object is a value too.</summary>
        bool Matches(string? text, int code, bool isNumber) =>
            text is null
                ? _hasNull && code != Column.ArrayOrObject
                : _texts.Contains(text)
                    || code is Column.False or Column.True && _booleans.Contains(code == Column.True)
                    || isNumber && _fractions.Contains(double.Parse(text, CultureInfo.InvariantCulture));

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        static int Keep(ReadOnlySpan<ushort> rows, ushort[] codes, bool[] passes, ushort[] kept)
        {
            var count = 0;
            foreach (var row in rows)
            {
                kept[count] = row;
                count += passes[codes[row]] ? 1 : 0;
            }
            return count;
        }

        /// <summary>A number with a point or an exponent, which matches in any notation.</summary>
        [GeneratedRegex(@"^-?[0-9]{1,40}(?=[.eE])(\.[0-9]{1,40})?([eE][-+]?[0-9]{1,2})?\z")]
        private static partial Regex Fraction();
    }
}
