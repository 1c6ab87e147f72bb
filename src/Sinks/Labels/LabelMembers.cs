namespace Pipeline.Sinks.Labels;

/// <summary>Tracks the users who have labels. The table <c>members</c> covers only aggregated events.</summary>
static class LabelMembers
{
    /// <summary>A subquery for the users who have labels or aggregated events. It can return duplicates.</summary>
    public const string AllUsers =
        "(SELECT tenant, user_id FROM pipeline.members UNION ALL SELECT tenant, user_id FROM pipeline.label_members)";
}
