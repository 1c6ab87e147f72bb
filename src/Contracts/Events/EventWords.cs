using System.Collections.Frozen;

namespace Pipeline.Contracts.Events;

/// <summary>A canonical enum value (<c>Word</c>) and the aliases that clients send for it (<c>Forms</c>).</summary>
sealed record EventWord(string Word, params string[] Forms);

/// <summary>
/// The allowed values of an enum field. Matching ignores case, underscores, hyphens, dots and spaces, and allows a
/// prefix, as in <c>annotation_save</c>. Ambiguous aliases (<c>end</c>, <c>cancel</c>, <c>accepted</c>,
/// <c>in_progress</c>) are deliberately not listed. They are stored as sent, and no action-specific metric uses them.
/// </summary>
sealed class WordList
{
    const int MaxAliasLength = 64;

    readonly FrozenDictionary<string, string> _valuesByAlias;

    public WordList(string? prefix, params EventWord[] words)
    {
        (Prefix, Words) = (prefix, words);
        var aliases = words.SelectMany(w => w.Forms.Append(w.Word).Select(f => (Form: Normalize(f), w.Word)));
        _valuesByAlias = aliases
            .SelectMany(f => prefix is null ? [f] : new[] { f, (Normalize(prefix) + f.Form, f.Word) })
            .ToFrozenDictionary(f => f.Item1, f => f.Word);
    }

    public string? Prefix { get; }

    public IReadOnlyList<EventWord> Words { get; }

    public IEnumerable<string> Names => Words.Select(w => w.Word);

    /// <returns>The canonical value, or null if the text isn't recognized.</returns>
    public string? Find(string text) =>
        text.Length <= MaxAliasLength ? _valuesByAlias.GetValueOrDefault(Normalize(text)) : null;

    static string Normalize(string text) =>
        string.Concat(text.Where(c => c is not ('_' or '-' or ' ' or '.'))).ToLowerInvariant();
}

/// <summary>The allowed values of each enum field. <c>data.action</c> is free text, so it has no list.</summary>
static class EventWords
{
    /// <summary>The event types. Python formats enum members as <c>EventType.NAME</c>, hence the prefix.</summary>
    public static readonly WordList Types = new(
        "EventType",
        [.. Enum.GetValues<EventType>().Where(t => t != EventType.None).Select(t => new EventWord(t.Name()))]
    );

    public static readonly WordList Annotation = new(
        "annotation",
        new("start", "started", "begin", "began", "image_load", "image_loaded"),
        new("create", "created", "add", "added"),
        new("update", "updated", "edit", "edited", "change", "changed"),
        new("modify", "modified"),
        new("complete", "completed", "finish", "finished", "done"),
        new("delete", "deleted", "remove", "removed"),
        new("save", "saved")
    );

    public static readonly WordList Task = new(
        "task",
        new("create", "created", "add", "added"),
        new("assign", "assigned"),
        new("start", "started", "begin", "began", "image_load", "image_loaded"),
        new("pause", "paused"),
        new("resume", "resumed", "continue", "continued"),
        new("complete", "completed", "finish", "finished", "done"),
        new("submit", "submitted"),
        new("modify", "modified"),
        new("skip", "skipped"),
        new("mark_valid", "marked_valid", "valid"),
        new("mark_invalid", "marked_invalid", "invalid"),
        new("resubmit", "resubmitted"),
        new("prefill", "prefilled"),
        new("reopen", "reopened"),
        new("delete", "deleted"),
        new("review_fix")
    );

    public static readonly WordList Source = new(
        null,
        new("manual", "human", "user"),
        new("model", "ai", "auto", "automatic", "prediction", "predicted"),
        new("imported", "import", "file")
    );
}
