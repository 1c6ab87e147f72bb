using System.Text.RegularExpressions;
using Pipeline.Operations.Advisor.Rules;
using Pipeline.Operations.Doctor;
using Pipeline.Operations.Instances;

namespace Pipeline.Unit.Tests.Operations.Instances;

public sealed class InstanceFindingsTests
{
    static readonly Instance Ingest = Process("ingest:1", "ingest");

    [Theory]
    [InlineData("events-postgres,events-influx,failures", "influxdb", "")]
    [InlineData("events-postgres,engine", "", "")]
    [InlineData("events-postgres,analysis,results-postgres,schedules", "", "")]
    [InlineData("engine", "", "events-postgres")]
    [InlineData("events-postgres", "influxdb", "events-influx")]
    [InlineData("events-postgres,schedules", "", "analysis results-postgres")]
    [InlineData("events-postgres,analysis,results-postgres", "rabbitmq", "failures")]
    public void A_role_is_missing_only_if_something_needs_it(string roles, string server, string missing)
    {
        var processor = Process("a:1", roles);
        processor.Heartbeat.Health.Dependencies[server] = new(true, 0, null, null);
        var findings = InstanceFindings.Of([Ingest, processor], [], usesRegistered: true);
        Assert.Equal(missing, string.Join(' ', findings.Select(f => Regex.Match(f.What, @"role (\S+)").Groups[1])));
    }

    [Fact]
    public void Mixed_versions_are_named_with_their_live_processes()
    {
        var silent = Process("c:1", "failures", "0") with { IsLive = false };
        var findings = InstanceFindings.Of(
            [Ingest, Process("a:1", "events-postgres", "2"), Process("b:1", "engine"), silent],
            [],
            true
        );
        Assert.Collection(
            findings,
            f => Assert.Equal(("processors", "c:1", "failures"), (f.Host, f.Processor, f.Subject)),
            f => Assert.EndsWith("1 (b:1, ingest:1); 2 (a:1)", f.What, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData(null, true, 1)]
    [InlineData("http://127.0.0.1:1/", true, 1)]
    [InlineData("http://127.0.0.1:1/", false, 0)]
    public void An_engine_that_Ingest_cannot_reach_is_reported_if_Ingest_relies_on_registration(
        string? address,
        bool usesRegistered,
        int count
    )
    {
        var engine = Process($"not-{Heartbeat.OwnName}", "events-postgres,engine");
        engine = engine with { Heartbeat = engine.Heartbeat with { Address = address } };
        Assert.Equal(count, InstanceFindings.Of([Ingest, engine], [], usesRegistered).Count());
    }

    [Fact]
    public void The_engine_of_pipeline_all_on_another_machine_may_listen_on_loopback()
    {
        var name = $"not-{Heartbeat.OwnName}";
        var engine = Process(name, "events-postgres,engine");
        engine = engine with { Heartbeat = engine.Heartbeat with { Address = "http://127.0.0.1:1/" } };
        Assert.Empty(InstanceFindings.Of([Ingest, Process(name, "ingest"), engine], [], usesRegistered: true));
    }

    [Fact]
    public void A_dead_processor_is_an_outage_only_if_no_other_has_its_consumers()
    {
        var (live, dead) = (Process("a", "events-postgres"), Process("b", "events-postgres") with { IsLive = false });

        Assert.Null(Outages.Find([live, dead]));
        Assert.Equal("consumer_stopped", Outages.Find([dead])?.Kind);
    }

    static Instance Process(string name, string roles, string version = "1") =>
        new(
            new Heartbeat(name, version, default, roles.Split(',')) { Address = "http://host.example/" },
            default,
            IsLive: true
        );
}
