using Pipeline.Faults.Harness;
using Pipeline.Faults.Servers;
using Pipeline.Support;

[assembly: AssemblyFixture(typeof(Pipeline.Faults.Report))]
[assembly: ChildProcess]

namespace Pipeline.Faults;

/// <summary>Two lanes run the same test in parallel. Their cases are selected at run time.</summary>
[Slow]
public sealed class FirstLaneTests(Lane lane) : FaultTests(lane), IClassFixture<Lane>
{
    public static IEnumerable<TheoryDataRow<string, int>> Cases() => CasesOf(0);

    [Theory]
    [MemberData(nameof(Cases), DisableDiscoveryEnumeration = true)]
    public Task Invariants_hold_under_the_fault(string fault, int seed) => RunFaultAsync(fault, seed);
}

[Slow]
public sealed class SecondLaneTests(Lane lane) : FaultTests(lane), IClassFixture<Lane>
{
    public static IEnumerable<TheoryDataRow<string, int>> Cases() => CasesOf(1);

    [Theory]
    [MemberData(nameof(Cases), DisableDiscoveryEnumeration = true)]
    public Task Invariants_hold_under_the_fault(string fault, int seed) => RunFaultAsync(fault, seed);
}

public abstract class FaultTests(Lane lane)
{
    /// <summary>A theory needs a row, so a lane without faults gets an explicit one, which doesn't run.</summary>
    protected static IEnumerable<TheoryDataRow<string, int>> CasesOf(int lane) =>
        Selection
            .Of(lane)
            .Select(c => new TheoryDataRow<string, int>(c.Fault.Name, c.Seed))
            .DefaultIfEmpty(new("(this lane has no fault)", 0) { Explicit = true });

    protected async Task RunFaultAsync(string name, int seed)
    {
        var fault = Catalogue.Faults.Named(name);
        SkipIfMissing(fault.Needs);
        CurrentTest.Log($"seed {seed} (PIPELINE_FAULTS='{name}' PIPELINE_TEST_SEED={seed} repeats it)");
        FaultReport report;
        try
        {
            report = await new FaultRunner(lane, fault, seed).RunAsync();
        }
        catch (Exception e)
        {
            Report.Add($"| {name} | {seed} | | | | | | | | | | | BROKEN: {e.Message.ReplaceLineEndings(" / ")} |");
            throw;
        }
        Report.Add(report.ToString());
        CurrentTest.Log(report.Resources);
        Assert.True(report.Findings.Count == 0, string.Join('\n', report.Findings));
    }

    static void SkipIfMissing(Need needs)
    {
        ToxiproxyServer.SkipIfMissing();
        OwnKafka.SkipIfMissing();
        OwnPostgres.SkipIfMissing();
        if (needs.HasFlag(Need.Rabbit))
            OwnRabbit.SkipIfMissing();
        if (needs.HasFlag(Need.Influx))
            OwnInflux.SkipIfMissing();
        if (needs.HasFlag(Need.Root))
            Assert.SkipUnless(Lane.IsRoot, "This fault mounts a small file system. Run it as root.");
        if (needs.HasFlag(Need.Python))
            Assert.SkipUnless(
                PythonWorkers.IsInstalled,
                "This fault needs python3 with the packages in python/pyproject.toml."
            );
        if (needs.HasFlag(Need.FakeTime))
            Assert.SkipWhen(
                Catalogue.FakeTime.Library is null,
                "These faults shift clocks: apt-get install libfaketime"
            );
    }
}
