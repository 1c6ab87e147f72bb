namespace Pipeline.Sinks.Queries;

/// <summary>SQL that excludes the placeholder for unattributed work. See <see cref="SourceIds.IsNobody"/>.</summary>
static class PeopleSql
{
    public static string IsPerson(string column) => $"{column} NOT LIKE '%:{SourceIds.Nobody}'";
}
