using System.Buffers.Text;

namespace Pipeline.Hosting.Http.Queries;

/// <summary>The sort key of the last row of a page.</summary>
interface IPageKey<TSelf>
    where TSelf : class, IPageKey<TSelf>
{
    /// <summary>The maximum number of parts. Only the last part may contain a line break.</summary>
    static abstract int MaxParts { get; }

    /// <summary>Returns the key's strings, numbers and times. Times are encoded as microseconds since 1970.</summary>
    object[] ToParts();

    /// <returns>Null if the parts are not a valid key.</returns>
    static abstract TSelf? FromParts(string[] parts);
}

/// <summary>The <c>cursor</c> parameter, an opaque string that specifies where a list's next page starts.</summary>
sealed record Cursor<TKey>(TKey After) : IQueryValue
    where TKey : class, IPageKey<TKey>
{
    public static bool TryParse(string? text, out Cursor<TKey>? cursor)
    {
        cursor = null;
        if (text is null || !Base64Url.IsValid(text))
            return false;
        var decoded = Encoding.UTF8.GetString(Base64Url.DecodeFromChars(text));
        // PostgreSQL rejects NUL characters in text values.
        if (!decoded.Contains('\0') && TKey.FromParts(decoded.Split('\n', TKey.MaxParts)) is { } key)
            cursor = new Cursor<TKey>(key);
        return cursor is not null;
    }

    public static Problem? Check(string name, string text) =>
        TryParse(text, out _)
            ? null
            : Problem.InvalidParameter(name, "must be the next_cursor of an earlier response.");

    public override string ToString() =>
        Base64Url.EncodeToString(Encoding.UTF8.GetBytes(string.Join('\n', After.ToParts().Select(Format))));

    static string? Format(object part) =>
        Convert.ToString(part is DateTime time ? time.ToUnixUs() : part, CultureInfo.InvariantCulture);
}

/// <summary>Keyset paging. A query fetches <c>limit + 1</c> rows to find out whether another page follows.</summary>
static class Pager
{
    public static (IReadOnlyList<TRow> Rows, string? NextCursor) Page<TRow, TKey>(
        IReadOnlyList<TRow> rows,
        int limit,
        Func<TRow, TKey> keySelector
    )
        where TKey : class, IPageKey<TKey> =>
        rows.Count > limit
            ? ([.. rows.Take(limit)], new Cursor<TKey>(keySelector(rows[limit - 1])).ToString())
            : (rows, null);

    /// <summary>Reads a number in <see cref="IPageKey{TSelf}.FromParts"/>.</summary>
    public static long? ParseNumber(string part) =>
        long.TryParse(part, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    /// <summary>Reads a time in <see cref="IPageKey{TSelf}.FromParts"/>.</summary>
    public static DateTime? ParseTime(string part) =>
        ParseNumber(part) is >= QueryTime.CalendarStartUs and < QueryTime.CalendarEndUs and var us
            ? UnixTime.FromUs(us)
            : null;
}
