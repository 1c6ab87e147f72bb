using System.Collections.Frozen;

namespace Pipeline.Contracts.Events;

/// <summary>A word of the contract and what other clients write for it.</summary>
public sealed record EventWord(string Word, params string[] Forms);

/// <summary>
/// A closed list of words. Letter case, underscores, hyphens and spaces do not tell words apart, and what a word
/// is about may stand before it (<c>annotation_save</c>). A form that can mean two things (<c>end</c>, <c>cancel</c>,
/// <c>accepted</c>, <c>in_progress</c>) is in no list: it stays an unknown word, which is kept and enters no figure by
/// name.
/// </summary>
public sealed class WordList
{
    const int LongestForm = 64;

    readonly FrozenDictionary<string, string> _words;

    public WordList(string? prefix, params EventWord[] words)
    {
        (Prefix, Words) = (prefix, words);
        var forms = words.SelectMany(w => w.Forms.Append(w.Word).Select(f => (Form: Fold(f), w.Word)));
        _words = forms
            .SelectMany(f => prefix is null ? [f] : new[] { f, (Fold(prefix) + f.Form, f.Word) })
            .ToFrozenDictionary(f => f.Item1, f => f.Word);
    }

    public string? Prefix { get; }

    public IReadOnlyList<EventWord> Words { get; }

    public IEnumerable<string> Names => Words.Select(w => w.Word);

    /// <returns>The word of the contract, or null.</returns>
    public string? Find(string text) => text.Length <= LongestForm ? _words.GetValueOrDefault(Fold(text)) : null;

    static string Fold(string text) =>
        string.Concat(text.Where(c => c is not ('_' or '-' or ' ' or '.'))).ToLowerInvariant();
}

/// <summary>The closed lists. <c>data.action</c> is none: it is free text.</summary>
public static class EventWords
{
    /// <summary>Python writes a member of an enumeration with the enumeration's name before it.</summary>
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
