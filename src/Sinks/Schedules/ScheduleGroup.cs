namespace Pipeline.Sinks.Schedules;

/// <summary>The state of a project, user or group, as the API shows it.</summary>
/// <param name="Group">A key and its value, such as data.sensor=front.</param>
/// <param name="Finding">Null unless the group fires.</param>
sealed record ScheduleGroup(
    string? ProjectId,
    string? UserId,
    string? Group,
    ScheduleState State,
    string Reason,
    AlertFinding? Finding
)
{
    public static ScheduleGroup Of(GroupState group) =>
        new(
            group.Subject.ProjectId,
            group.Subject.UserId,
            group.Subject.Group,
            group.State,
            group.Reason,
            group.State == ScheduleState.Firing ? group.Finding : null
        );
}

sealed record ScheduleGroupChart(ScheduleGroup Group, ScheduleChart Chart)
{
    /// <summary>Returns the first 10 charts.</summary>
    public static List<ScheduleGroupChart> Of(IEnumerable<GroupState> groups) =>
        [
            .. groups
                .Where(group => group.Chart is not null)
                .Take(10)
                .Select(group => new ScheduleGroupChart(ScheduleGroup.Of(group), group.Chart!)),
        ];
}
