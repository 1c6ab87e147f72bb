namespace Pipeline.Contracts.Events;

/// <summary>The codes of normalization warnings. They appear in responses and statistics.</summary>
static class NoteCodes
{
    public const string NumberInText = "number_in_text",
        Boolean = "boolean_form",
        NumberAsText = "number_as_text",
        Time = "time_form",
        Id = "id_form",
        Word = "word_form",
        UnknownWord = "unknown_word",
        EmptyText = "empty_text",
        LeftOut = "left_out",
        ByteOrderMark = "byte_order_mark",
        Clock = "clock_corrected";
}

/// <summary>A warning that a value in an event or batch was normalized, ignored or not recognized.</summary>
/// <param name="Field">The field's name in the event schema.</param>
/// <param name="Sent">The original value, truncated if it is long.</param>
/// <param name="ReadAs">The value that was used, or null if the value was ignored.</param>
sealed record ReadingNote(string Code, string Field, string Sent, string? ReadAs);
