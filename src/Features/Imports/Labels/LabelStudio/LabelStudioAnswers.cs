using Pipeline.Contracts.Labels;
using Pipeline.Features.Imports.LabelStudio;

namespace Pipeline.Features.Imports.Labels.LabelStudio;

/// <summary>
/// Reads classes and positions from the <c>result</c> of an annotation or prediction, and never any text. A region has
/// one result for its shape and one for each control that describes it, all with the same id.
/// </summary>
static class LabelStudioAnswers
{
    /// <summary>The result of a per-region control repeats the position of its region.</summary>
    static readonly string[] PositionFields =
    [
        "x",
        "start",
        "points",
        "vertices",
        "rle",
        "imageDataURL",
        "sequence",
        "ranges",
    ];

    /// <returns>The answers in sorted order, so that equal answers serialize to the same JSON.</returns>
    /// <exception cref="FormatException">The result is malformed.</exception>
    public static LabelAnswer[] Read(LabelStudioObject annotation)
    {
        if (annotation.Field("result")?.ValueKind != JsonValueKind.Array && !annotation.IsNull("result"))
            throw new FormatException("Its result must be a list.");
        return
        [
            .. annotation
                .Items("result")
                .GroupBy(result => result.Text("id") ?? (object)result)
                .SelectMany(results => ReadRegion([.. results]))
                .GroupBy(part => part.Question, Merge)
                .OrderBy(answer => answer.Question, StringComparer.Ordinal),
        ];
    }

    /// <summary>The questions that the annotation answers with a rating or a number.</summary>
    public static IEnumerable<string> RatedQuestions(LabelStudioObject annotation) =>
        annotation
            .Items("result")
            .Where(result => TypeOf(result) is "rating" or "number")
            .Select(result => result.Text("from_name"))
            .OfType<string>();

    /// <summary>Whether the annotation has a result of a type that can be compared.</summary>
    public static bool HasAny(LabelStudioObject annotation) =>
        annotation
            .Items("result")
            .Any(result =>
                TypeOf(result)
                    is "choices"
                        or "taxonomy"
                        or "rating"
                        or "number"
                        or "labels"
                        or "rectangle"
                        or "rectanglelabels"
            );

    static IEnumerable<LabelAnswer> ReadRegion(List<LabelStudioObject> results)
    {
        if (results.Count > LabelLimits.ItemsMax)
            throw new FormatException($"More than {LabelLimits.ItemsMax} results have the same id.");
        var isRegion = results.Any(r => PositionFields.Any(ValueOf(r).Has));
        var hasShape = results.Any(r =>
            TypeOf(r)
                is "rectangle"
                    or "polygon"
                    or "vector"
                    or "ellipse"
                    or "keypoint"
                    or "brush"
                    or "bitmask"
                    or "videorectangle"
        );
        var isClass = results.ToLookup(r => hasShape && TypeOf(r) == "labels");
        var shapeClass = Join(isClass[true].SelectMany(r => Classes(ValueOf(r), "labels")));
        return isClass[false].Select(result => ReadResult(result, isRegion, shapeClass));
    }

    static LabelAnswer ReadResult(LabelStudioObject result, bool isRegion, string shapeClass)
    {
        var (type, value) = (TypeOf(result), ValueOf(result));
        var question = result.Text("from_name")
            ?? (type == "relation" ? type : throw new FormatException("Each result must have a from_name."));
        LabelAnswer Region(AnswerKind kind, LabelRegion region) => new(question, kind) { Regions = [region] };
        // Positions on different pages of a task can't be compared.
        return (result.Has("item_index") ? null : type) switch
        {
            "choices" or "taxonomy" or "rating" or "number" when !isRegion => new(question, AnswerKind.Choices)
            {
                Choices = [.. Classes(value, type!)],
            },
            "labels" when IsTextSpan(result, value) => Region(
                AnswerKind.Spans,
                LabelRegion.Span(Number(value, "start"), Number(value, "end"), Join(Classes(value, "labels")))
            ),
            "rectangle" or "rectanglelabels" when IsRotated(value) => new(question, AnswerKind.Boxes)
            {
                NotCompared = 1,
            },
            "rectangle" => Region(AnswerKind.Boxes, Box(value, shapeClass)),
            "rectanglelabels" => Region(AnswerKind.Boxes, Box(value, Join(Classes(value, "rectanglelabels")))),
            _ => new(question, AnswerKind.Other) { NotCompared = 1 },
        };
    }

    static LabelAnswer Merge(string question, IEnumerable<LabelAnswer> parts)
    {
        var byKind = parts.ToLookup(part => part.Kind);
        var kept = byKind.MaxBy(kind => kind.Key)!;
        return new(question, kept.Key)
        {
            Choices = [.. kept.SelectMany(part => part.Choices).Distinct().Order(StringComparer.Ordinal)],
            Regions = [.. kept.SelectMany(part => part.Regions).OrderBy(r => (r.X, r.Y, r.Width, r.Height))],
            NotCompared = byKind.Sum(kind => kind == kept ? kind.Sum(part => part.NotCompared) : kind.Count()),
        };
    }

    /// <summary>
    /// Whether the region is a span of plain text. In HTML, <c>start</c> is an XPath instead of a number, and an audio
    /// region has a length or a channel.
    /// </summary>
    static bool IsTextSpan(LabelStudioObject result, LabelStudioObject value) =>
        FindNumber(value, "start") is not null
        && !value.Has("startOffset")
        && !value.Has("channel")
        && !result.Has("original_length");

    static bool IsRotated(LabelStudioObject value) =>
        value.Has("rotation") && Math.Abs(Math.IEEERemainder(Number(value, "rotation"), 360)) > 1e-6;

    static LabelRegion Box(LabelStudioObject value, string className) =>
        new(Number(value, "x"), Number(value, "y"), Number(value, "width"), Number(value, "height"), className);

    static double Number(LabelStudioObject value, string name) =>
        FindNumber(value, name) is { } number && Math.Abs(number) <= LabelLimits.CoordinateMax
            ? number
            : throw new FormatException($"The field {name} of a region must be a number from -1e12 to 1e12.");

    /// <summary>Imported results may have their numbers in quotes.</summary>
    static double? FindNumber(LabelStudioObject value, string name) =>
        value.Field(name) is { } json
        && double.TryParse(
            LabelStudioObject.TextOf(json),
            NumberStyles.Float,
            CultureInfo.InvariantCulture,
            out var number
        )
            ? number
            : null;

    static IEnumerable<string> Classes(LabelStudioObject value, string name) =>
        value.Field(name) switch
        {
            null => [],
            { ValueKind: JsonValueKind.Array } list => list.EnumerateArray().Select(ClassOf),
            { } single => [ClassOf(single)],
        };

    /// <summary>A list is a path in a taxonomy or in nested choices.</summary>
    static string ClassOf(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.Array => string.Join(" > ", json.EnumerateArray().Select(ClassOf)),
            JsonValueKind.Object or JsonValueKind.Null => throw new FormatException(
                "A class must be text or a number."
            ),
            JsonValueKind.Number => Features.Imports.Labels.Spreadsheets.LabelCells.NormalizeNumber(json.GetRawText()),
            _ => LabelStudioObject.TextOf(json),
        };

    static string Join(IEnumerable<string> classes) =>
        string.Join(" + ", classes.Distinct().Order(StringComparer.Ordinal));

    static string? TypeOf(LabelStudioObject result) => result.Text("type")?.ToLowerInvariant();

    static LabelStudioObject ValueOf(LabelStudioObject result) => new(result.Field("value") ?? default);
}
