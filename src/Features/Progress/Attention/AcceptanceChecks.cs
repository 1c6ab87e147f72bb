using MathNet.Numerics.Distributions;
using Pipeline.Features.Statistics.Reports;

namespace Pipeline.Features.Progress.Attention;

/// <summary>Finds people whose submissions are returned more often than chance explains.</summary>
static class AcceptanceChecks
{
    public const int Weeks = 8;

    const int JudgedMin = 5;

    /// <summary>The accepted risk of naming anyone in the whole team by chance, for each of the two checks.</summary>
    const double FalseAlarmRisk = 0.05;

    const string DropDefinition =
        "The share of a person's reviewed submissions that were accepted, in the last 7 or 14 days, is at least 10 "
        + "points below their own share in the weeks before. The 95% ranges don't overlap, and the difference is too "
        + "large to be chance in a team of this size. It can also mean harder tasks or a stricter reviewer.";

    const string LowDefinition =
        "The whole 95% range of a person's acceptance rate in the last 14 days is at least 20 points below the rate "
        + "of the others in the project. It can also mean harder tasks or a stricter reviewer.";

    public static List<AttentionItem> Find(TeamHistory history)
    {
        var drops = Drops(history).DistinctBy(item => item.UserId);
        return [.. drops.Concat(LowRates(history)).DistinctBy(item => item.UserId)];
    }

    static IEnumerable<AttentionItem> Drops(TeamHistory history)
    {
        var comparisons = (
            from person in history.Verdicts.GroupBy(row => row.UserId)
            from weeks in Enumerable.Range(1, 2)
            let recent = Rate.Of(person.Where(row => row.Week < weeks))
            let earlier = Rate.Of(person.Where(row => row.Week >= weeks))
            where recent.Judged >= JudgedMin && earlier.Judged >= JudgedMin
            select (Person: person, Days: 7 * weeks, Recent: recent, Earlier: earlier)
        ).ToList();
        return from c in comparisons
            where c.Recent.Value <= c.Earlier.Value - 0.1 && c.Recent.High < c.Earlier.Low
            let chance = c.Recent.ChanceOfSoFew(c.Earlier)
            where chance * comparisons.Count < FalseAlarmRisk
            orderby chance, c.Person.Key
            let projects = c.Person.Select(row => row.ProjectId).Distinct().ToList()
            select new AttentionItem(
                "acceptance_drop",
                $"{history.UserName(c.Person.Key)}'s acceptance rate fell from {c.Earlier} to {c.Recent} "
                    + $"in the last {c.Days} days.",
                DropDefinition,
                Evidence(c.Recent, c.Earlier, c.Days)
            )
            {
                UserId = c.Person.Key,
                ProjectId = projects is [var only] ? only : null,
                Since = history.Now.AddDays(-c.Days),
            };
    }

    /// <summary>A newcomer who struggles has no earlier rate to fall from.</summary>
    static IEnumerable<AttentionItem> LowRates(TeamHistory history)
    {
        var comparisons = (
            from project in history.Verdicts.Where(row => row.Week < 2).GroupBy(row => row.ProjectId)
            let all = Rate.Of(project)
            from person in project.GroupBy(row => row.UserId)
            let own = Rate.Of(person)
            let others = new Rate(all.Accepted - own.Accepted, all.Judged - own.Judged)
            where own.Judged >= 2 * JudgedMin && others.Judged >= JudgedMin
            select (ProjectId: project.Key, UserId: person.Key, Own: own, Others: others)
        ).ToList();
        return from c in comparisons
            where c.Own.High <= c.Others.Value - 0.2
            let chance = c.Own.ChanceOfSoFew(c.Others)
            where chance * comparisons.Count < FalseAlarmRisk
            orderby chance, c.UserId
            select new AttentionItem(
                "low_acceptance",
                $"{history.UserName(c.UserId)}'s acceptance rate{history.InProject(c.ProjectId)} was {c.Own} "
                    + $"in the last 14 days, against {c.Others} for the others.",
                LowDefinition,
                Evidence(c.Own, c.Others, days: 14)
            )
            {
                UserId = c.UserId,
                ProjectId = c.ProjectId,
                Since = history.Now.AddDays(-14),
            };
    }

    static Dictionary<string, double> Evidence(Rate rate, Rate baseline, int days) =>
        new()
        {
            ["days"] = days,
            ["accepted"] = rate.Accepted,
            ["judged"] = rate.Judged,
            ["rate_low"] = rate.Low,
            ["rate_high"] = rate.High,
            ["baseline_accepted"] = baseline.Accepted,
            ["baseline_judged"] = baseline.Judged,
            ["baseline_rate_low"] = baseline.Low,
            ["baseline_rate_high"] = baseline.High,
        };

    readonly record struct Rate(int Accepted, int Judged)
    {
        public double Value => (double)Accepted / Judged;

        public double Low => Wilson.Bound(Accepted, Judged, -Wilson.Z95);

        public double High => Wilson.Bound(Accepted, Judged, Wilson.Z95);

        public static Rate Of(IEnumerable<VerdictWeek> rows) => new(rows.Sum(r => r.Accepted), rows.Sum(r => r.Judged));

        /// <summary>The one-sided p-value of Fisher's exact test.</summary>
        public double ChanceOfSoFew(Rate other) =>
            Hypergeometric.CDF(Judged + other.Judged, Accepted + other.Accepted, Judged, Accepted);

        public override string ToString() => $"{100 * Value:F0}%";
    }
}
