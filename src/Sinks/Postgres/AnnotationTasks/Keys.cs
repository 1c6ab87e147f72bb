namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>Identifies an annotation task.</summary>
readonly record struct AnnotationTaskKey(string Tenant, string ProjectId, string TaskId);

/// <summary>Identifies a person in one project.</summary>
readonly record struct PersonKey(string Tenant, string UserId, string ProjectId);

/// <summary>A person's UTC day in one project.</summary>
readonly record struct PersonDay(PersonKey Person, DateTime Day)
{
    /// <summary>Returns arrays of the tenants, users, projects and days, for the parameters $1 to $4.</summary>
    public static object[] ToArrays(IReadOnlyCollection<PersonDay> days) =>
        [
            days.Select(d => d.Person.Tenant).ToArray(),
            days.Select(d => d.Person.UserId).ToArray(),
            days.Select(d => d.Person.ProjectId).ToArray(),
            days.Select(d => d.Day).ToArray(),
        ];
}
