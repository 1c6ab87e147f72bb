namespace Pipeline.Operations.Doctor;

/// <summary>The findings that have one cause.</summary>
/// <param name="Main">The finding that names the cause.</param>
/// <param name="Related">The reports of other hosts, and the cause's symptoms.</param>
sealed record FindingGroup(Finding Main, List<Finding> Related)
{
    /// <summary>Each stopped partition has its own command. Other causes have one fix.</summary>
    public string Fix =>
        string.Join(
            "; ",
            Related.Where(f => f.Cause == Cause.PartitionStopped).Prepend(Main).Select(f => f.Fix).Distinct()
        );

    public IEnumerable<string> Reporters =>
        Related.Prepend(Main).Select(f => $"{f.Host} {f.Processor}".TrimEnd()).Distinct();

    /// <returns>One group for each cause, worst first.</returns>
    public static List<FindingGroup> Of(IEnumerable<Finding> findings)
    {
        List<FindingGroup> groups = [];
        foreach (var finding in findings.OrderBy(Causes.Rank).ThenBy(RankReporter))
            if (groups.Find(group => Causes.IsExplainedBy(finding, group.Main)) is { } known)
                known.Related.Add(finding);
            else
                groups.Add(new FindingGroup(finding, []));
        return groups;
    }

    /// <summary>A server's own check says the most about its failure, and Ingest's failed query the least.</summary>
    static int RankReporter(Finding finding) =>
        finding.Cause != Cause.ServerFailing || finding.Host == finding.Subject ? 0
        : finding.Host == "ingest" ? 2
        : 1;
}
