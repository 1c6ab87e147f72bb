namespace Pipeline.Sinks.Queries;

/// <summary>A tenant's merged user ids. Each person has a primary id, into which the others were merged.</summary>
/// <param name="primaryIds">Maps each merged id to its primary id.</param>
sealed class PersonMap(IReadOnlyDictionary<string, string> primaryIds)
{
    readonly ILookup<string, string> _mergedIds = primaryIds.ToLookup(merge => merge.Value, merge => merge.Key);

    readonly Lazy<string> _json = new(() => JsonSerializer.Serialize(primaryIds));

    public static PersonMap Empty { get; } = new(new Dictionary<string, string>());

    public bool IsEmpty => primaryIds.Count == 0;

    /// <summary>An object that maps each merged id to its primary id.</summary>
    public string Json => _json.Value;

    /// <summary>Returns whether the user has more than one id.</summary>
    public bool IsMerged(string userId) => _mergedIds.Contains(PersonOf(userId));

    public string PersonOf(string userId) => primaryIds.GetValueOrDefault(userId, userId);

    /// <returns>All of the user's ids, starting with the primary id.</returns>
    public string[] IdsOf(string userId) => [PersonOf(userId), .. _mergedIds[PersonOf(userId)]];

    /// <summary>Returns SQL for the primary id. Without merges, that is the bare column, so indexes apply.</summary>
    /// <param name="bind">Binds the map as JSON. The subquery makes PostgreSQL parse the JSON only once.</param>
    public string PersonSql(string column, Func<string, string> bind) =>
        IsEmpty ? column : $"coalesce((SELECT {bind(Json)}::jsonb) ->> {column}, {column})";

    /// <summary>Returns an indexable SQL condition that is true if the column holds one of a person's ids.</summary>
    public string IsIdOfSql(string column, string person, Func<string, string> bind)
    {
        if (IsEmpty)
            return $"{column} = {person}";
        var ids = bind(JsonSerializer.Serialize(_mergedIds.ToDictionary(g => g.Key, g => g.ToArray())));
        var merged = $"ARRAY(SELECT jsonb_array_elements_text((SELECT {ids}::jsonb) -> {person}))";
        return $"{column} = ANY ({person} || {merged})";
    }

    /// <summary>Returns a copy with one more merge.</summary>
    public PersonMap WithMerge(string userId, string intoId)
    {
        var merged = primaryIds.ToDictionary();
        foreach (var id in IdsOf(userId).Where(id => id != PersonOf(intoId)))
            merged[id] = PersonOf(intoId);
        return new(merged);
    }
}
