namespace Pipeline.Sinks.Postgres.Schema.Declarations;

/// <summary>A column that may have a user's id in a row about someone else.</summary>
/// <param name="RedactedSql">SQL for the value without the id. <c>$2</c> is a regex that matches the id.</param>
sealed record MentionColumn(string Name, string RedactedSql)
{
    /// <summary>Declares a text column in which the id is replaced with an ellipsis.</summary>
    public static MentionColumn InText(string name) => new(name, $"regexp_replace({name}, $2, '…', 'gi')");

    /// <summary>
    /// Declares a project id column that is set to null if it equals the user's id. The value is kept if a real project
    /// has the same id, as can happen with <c>cvat:3</c>.
    /// </summary>
    public static MentionColumn AsProject(string name) =>
        new(
            name,
            $"""
            CASE WHEN {name} !~* ('^' || $2 || '$')
                OR {name} IN (SELECT m.project_id FROM pipeline.members m WHERE m.tenant = $1) THEN {name} END
            """
        );
}
