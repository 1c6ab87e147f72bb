namespace Pipeline.Hosting.Http;

static class IdRules
{
    /// <summary>Checks that an id has 1 to 128 characters and no control characters, as in an event.</summary>
    public static bool IsValid(string text)
    {
        if (text.Length is > 0 and <= EventLimits.KeyCharactersMax && !text.AsSpan().ContainsAnyExceptInRange(' ', '~'))
            return true;
        var bytes = Encoding.UTF8.GetBytes(text);
        return !JsonStrings
            .CheckKey(new Token(0, bytes.Length, JsonTokenType.String, Escaped: false), bytes, "")
            .Exists;
    }

    /// <returns>Null if each id is null or valid.</returns>
    public static Problem? Check(params ReadOnlySpan<string?> ids)
    {
        foreach (var id in ids)
            if (id is not null && !IsValid(IdText.Normal(id)))
                return new Problem(400, "invalid_id", "An id must have 1 to 128 characters and no control characters.");
        return null;
    }

    /// <summary>Decodes and normalizes the project id in the second-to-last path segment.</summary>
    /// <returns>Null if the id is valid.</returns>
    public static Problem? ReadProjectId(HttpContext http, ref string projectId)
    {
        projectId = IdText.Normal(http.GetRawSegment(fromEnd: 1) ?? projectId);
        return Check(projectId);
    }
}
