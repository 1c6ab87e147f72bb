namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>A task that people work on.</summary>
readonly record struct AnnotationTaskKey(string Tenant, string ProjectId, string TaskId);

/// <summary>Whose time it is.</summary>
readonly record struct PersonKey(string Tenant, string UserId, string ProjectId);

/// <summary>A person's UTC day in one project.</summary>
readonly record struct PersonDay(PersonKey Person, DateTime Day)
{
    /// <summary>The tenants, users, projects and days, as $1 to $4 of a statement.</summary>
    public static object[] ToArrays(IReadOnlyCollection<PersonDay> days) =>
        [
            days.Select(d => d.Person.Tenant).ToArray(),
            days.Select(d => d.Person.UserId).ToArray(),
            days.Select(d => d.Person.ProjectId).ToArray(),
            days.Select(d => d.Day).ToArray(),
        ];
}
