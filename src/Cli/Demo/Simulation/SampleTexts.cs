using System.Text;

namespace Pipeline.Cli.Demo.Simulation;

/// <summary>The string values of simulated events. They must not contain characters that JSON escapes.</summary>
static class SampleTexts
{
    /// <summary>Indexed by <see cref="Source"/>.</summary>
    public static readonly byte[][] Sources = ToUtf8("manual", "model", "imported");

    public static readonly byte[][] Interactions = ToUtf8(
        "zoom",
        "pan",
        "click",
        "scroll",
        "search",
        "filter",
        "toggle_layer",
        "comment"
    );
    public static readonly byte[][] Elements = ToUtf8(
        "canvas",
        "sidebar",
        "label_list",
        "timeline",
        "toolbar",
        "object_tree"
    );
    public static readonly byte[][] Models = ToUtf8("sim-detector-s", "sim-detector-l", "sim-segmenter");
    public static readonly byte[][] AnnotationErrors = ToUtf8(
        "outside of the image",
        "too few points",
        "overlaps another object",
        "version conflict"
    );
    public static readonly byte[][] SkipReasons = ToUtf8("unreadable", "out of scope", "duplicate", "unsure");

    public static byte[][] ToUtf8(params string[] texts) => [.. texts.Select(Encoding.UTF8.GetBytes)];
}

/// <summary>A simulated browser error. Its fingerprint is constant, because it identifies a code location.</summary>
sealed record BrowserError(byte[] Type, byte[] Message, byte[] Severity, byte[] Fingerprint)
{
    public static readonly BrowserError[] All =
    [
        Create("network_timeout", "no answer within 30 s", "warning", "sim-9f2c11aa"),
        Create("network_timeout", "no answer within 30 s", "warning", "sim-9f2c11aa"),
        Create("save_conflict", "the item was changed by somebody else", "warning", "sim-40be7d03"),
        Create("render_failure", "WebGL context lost", "error", "sim-c3a0155e"),
        Create("out_of_memory", "the page needs more memory than there is", "critical", "sim-77d1f920"),
        Create("script_error", "undefined is not a function", "error", "sim-1b6e8c4f"),
    ];

    static BrowserError Create(params string[] texts) =>
        SampleTexts.ToUtf8(texts) is [var type, var message, var severity, var fingerprint]
            ? new(type, message, severity, fingerprint)
            : throw new ArgumentException("a failure has four texts", nameof(texts));
}
