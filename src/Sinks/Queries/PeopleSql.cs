namespace Pipeline.Sinks.Queries;

/// <summary>Lists of people leave out work that no person did. See <see cref="SourceIds.IsNobody"/>.</summary>
static class PeopleSql
{
    public static string Only(string column) => $"{column} NOT LIKE '%:{SourceIds.Nobody}'";
}
