using Pipeline.Features.Labels.Agreement;

namespace Pipeline.Features.Progress.Attention;

/// <summary>Names the people whom the analysis of labels found to need help, if they still work in the project.</summary>
static class LabelCheck
{
    const string Definition =
        "On at least 20 tasks, a person's accuracy on gold or agreement with the others is at least 10 points below "
        + "what the others reach, by more than chance explains in a team of this size. It covers all their labels in "
        + "the project. It can also mean unclear instructions.";

    public static List<AttentionItem> Find(List<ProjectAgreement> groups, DateTime now, Archive archive)
    {
        var items =
            from g in groups
            from question in g.Questions
            from person in question.People
            let evidence = person.NeedsHelp
            // The result is today's, so it says nothing about a time before the person's last label.
            where evidence is not null && person.LastLabelAt <= now
            where person.LastLabelAt > now.AddDays(-TeamHistoryReader.Days) && !archive.UserIds.Contains(person.UserId)
            orderby evidence.Value - evidence.Baseline
            let project = g.Projects[0]
            let measure = evidence.Measure == "accuracy" ? "accuracy on gold" : "agreement"
            select new AttentionItem(
                $"low_{evidence.Measure}",
                $"{person.UserName ?? person.UserId}'s {measure} in {project.ProjectName ?? project.ProjectId} is "
                    + $"{100 * evidence.Value:F0}% on {evidence.Tasks:N0} tasks, against {100 * evidence.Baseline:F0}% for "
                    + $"the others (question \"{question.Question}\").",
                Definition,
                new()
                {
                    ["score"] = evidence.Value,
                    ["baseline_score"] = evidence.Baseline,
                    ["tasks"] = evidence.Tasks,
                }
            )
            {
                UserId = person.UserId,
                UserName = person.UserName,
                ProjectId = project.ProjectId,
                ProjectName = project.ProjectName,
                Question = question.Question,
                Since = person.FirstLabelAt,
            };
        return [.. items.DistinctBy(item => item.UserId)];
    }
}
