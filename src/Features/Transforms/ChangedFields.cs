using System.Runtime.InteropServices;

namespace Pipeline.Features.Transforms;

/// <summary>Compares two events by their values, because Python writes numbers, escapes and spaces in its own way.</summary>
static class ChangedFields
{
    static readonly JsonDocumentOptions Options = new() { MaxDepth = EventLimits.DepthMax + 2 };

    /// <returns>The names of the top-level fields that differ, and those inside <c>data</c> with that prefix.</returns>
    public static List<string> Find(ReadOnlyMemory<byte> before, ReadOnlyMemory<byte> after)
    {
        using JsonDocument a = JsonDocument.Parse(before, Options),
            b = JsonDocument.Parse(after, Options);
        List<string> fields = [];
        foreach (var (name, left, right) in Pair(a.RootElement, b.RootElement))
            if (name == "data" && left.ValueKind == JsonValueKind.Object)
                fields.AddRange(Pair(left, right).Where(p => !AreEqual(p.Left, p.Right)).Select(p => $"data.{p.Name}"));
            else if (!AreEqual(left, right) && !(IsAbsent(left) && IsAbsent(right)))
                fields.Add(name);
        return fields;
    }

    static bool IsAbsent(JsonElement value) => value.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null;

    /// <summary>Of fields with the same name, the last one counts, as in Python.</summary>
    static IEnumerable<(string Name, JsonElement Left, JsonElement Right)> Pair(JsonElement left, JsonElement right)
    {
        var pairs = new Dictionary<string, (JsonElement Left, JsonElement Right)>(left.GetPropertyCount());
        foreach (var field in left.EnumerateObject())
            pairs[field.Name] = (field.Value, default);
        foreach (var field in right.EnumerateObject())
            CollectionsMarshal.GetValueRefOrAddDefault(pairs, field.Name, out _).Right = field.Value;
        return pairs.Select(pair => (pair.Key, pair.Value.Left, pair.Value.Right));
    }

    static bool AreEqual(JsonElement left, JsonElement right) =>
        left.ValueKind == right.ValueKind
        && (
            JsonMarshal.GetRawUtf8Value(left).SequenceEqual(JsonMarshal.GetRawUtf8Value(right))
            || left.ValueKind switch
            {
                JsonValueKind.Object => Pair(left, right).All(pair => AreEqual(pair.Left, pair.Right)),
                JsonValueKind.Array => left.GetArrayLength() == right.GetArrayLength()
                    && left.EnumerateArray().Zip(right.EnumerateArray(), AreEqual).All(isEqual => isEqual),
                JsonValueKind.Number when left.TryGetInt64(out var a) && right.TryGetInt64(out var b) => a == b,
                JsonValueKind.Number => left.GetDouble() == right.GetDouble(),
                _ => left.ValueEquals(right.GetString()),
            }
        );
}
