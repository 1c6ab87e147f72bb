namespace Pipeline.Sinks.Queries;

/// <summary>A tenant's merges: which stored ids belong to one person. A person is named by the id that was kept.</summary>
/// <param name="personOfId">The kept id, by each id that is merged into it.</param>
sealed class PersonMap(IReadOnlyDictionary<string, string> personOfId)
{
    readonly ILookup<string, string> _mergedIds = personOfId.ToLookup(merge => merge.Value, merge => merge.Key);

    readonly Lazy<string> _json = new(() => JsonSerializer.Serialize(personOfId));

    public static PersonMap Empty { get; } = new(new Dictionary<string, string>());

    public bool IsEmpty => personOfId.Count == 0;

    /// <summary>Whether the person who has this id also has another one.</summary>
    public bool IsMerged(string userId) => _mergedIds.Contains(PersonOf(userId));

    public string PersonOf(string userId) => personOfId.GetValueOrDefault(userId, userId);

    /// <returns>All ids of the person who has this id. The kept id is the first.</returns>
    public string[] IdsOf(string userId) => [PersonOf(userId), .. _mergedIds[PersonOf(userId)]];

    /// <summary><see cref="PersonOf"/> in SQL. Without merges it is the column itself, so indexes apply.</summary>
    /// <param name="bind">Adds a parameter. The subquery makes PostgreSQL parse it only once.</param>
    public string PersonSql(string column, Func<string, string> bind) =>
        IsEmpty ? column : $"coalesce((SELECT {bind(_json.Value)}::jsonb) ->> {column}, {column})";

    /// <summary>An SQL condition that can use an index: the column has one of a person's ids.</summary>
    public string IsIdOfSql(string column, string person, Func<string, string> bind)
    {
        if (IsEmpty)
            return $"{column} = {person}";
        var ids = bind(JsonSerializer.Serialize(_mergedIds.ToDictionary(g => g.Key, g => g.ToArray())));
        var merged = $"ARRAY(SELECT jsonb_array_elements_text((SELECT {ids}::jsonb) -> {person}))";
        return $"{column} = ANY ({person} || {merged})";
    }

    /// <summary>The map as it would be after one more merge.</summary>
    public PersonMap WithMerge(string userId, string intoId)
    {
        var merged = personOfId.ToDictionary();
        foreach (var id in IdsOf(userId).Where(id => id != PersonOf(intoId)))
            merged[id] = PersonOf(intoId);
        return new(merged);
    }
}
