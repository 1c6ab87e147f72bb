using System.Text;
using Confluent.Kafka;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Transforms;

[Slow]
public sealed class TransformGuideTests
{
    const string Guide = "docs/operate/transforms.md",
        Examples = "examples/python/transforms";

    [Fact]
    public async Task The_guide_maps_a_topic_and_repairs_its_events_and_the_examples_map_their_records()
    {
        await using var hosts = await TransformPipeline.CreateAsync();
        await hosts.StartIngestAsync();
        await hosts.StartProcessorsAsync(hosts.Mapping("frames"));
        await hosts.WaitForOutputAsync(
            "has no file frames.py",
            "doctor",
            "--processors-url",
            $"{hosts.Processors.Url}"
        );

        var mapping = await FollowAsync(hosts, "Map a topic");
        Assert.Matches(
            @"line 1: mapped\n  input .*f-1.*\n  result .*""ms"":0.84}}\n1 mapped\. Nothing was stored",
            mapping
        );
        await hosts.PublishAsync(File.ReadAllText($"{hosts.Folder.Path}/work/frames.ndjson"));
        await hosts.WaitUntilMappedAsync();
        var repair = await FollowAsync(hosts, "Repair stored events");

        Assert.Matches(@": changed data.ms\n", repair);
        Assert.Matches(@"data.ms\tdefault\tstreets\t\t1\n", repair);
        Assert.Matches(@"data.ms\t0.84\t840.0\tcustom", repair);
        Assert.Contains("The original events are gone after 7 days", repair, StringComparison.Ordinal);
        var rows = await hosts.GetAsync("stats/events/rows?name=frame_loaded&from=2027-01-04&to=2027-01-05");
        Assert.Contains("840", rows.ToJsonString(), StringComparison.Ordinal);
        await TryExamplesAsync(hosts);
    }

    static async Task TryExamplesAsync(TransformPipeline hosts)
    {
        foreach (var name in (string[])["backend", "cloud_events"])
            hosts.Folder.Write(name, File.ReadAllText(Repository.PathOf($"{Examples}/{name}.py")));
        var backend = await hosts.RunAsync(
            "transforms",
            "try",
            "backend",
            "--file",
            Repository.PathOf($"{Examples}/backend.ndjson")
        );
        Assert.Contains("\"duration\":4200.0", backend, StringComparison.Ordinal);
        Assert.Contains("2 mapped, 1 left out.", backend, StringComparison.Ordinal);

        Headers binary = [];
        foreach (
            var (name, value) in new Dictionary<string, string>
            {
                ["specversion"] = "1.0",
                ["id"] = "2",
                ["source"] = "/ui",
                ["type"] = "ui.opened",
            }
        )
            binary.Add($"ce_{name}", Encoding.UTF8.GetBytes(value));
        await hosts.Source.PublishAsync([
            new(
                null,
                """{"specversion":"1.0","id":"1","source":"/exports","type":"com.acme.export.finished","time":"2027-01-04T09:00:00Z","data":{"rows":7,"name":"a.csv"}}"""u8.ToArray()
            ),
            new(null, """{"user_id":"ada","project_id":"streets"}"""u8.ToArray(), Headers: binary),
        ]);
        var cloud = await hosts.RunAsync(
            "transforms",
            "try",
            "cloud_events",
            "--topic",
            hosts.Source.Name,
            "--limit",
            "2"
        );
        Assert.Contains(
            """
            "user_id":"service:nobody","project_id":"services","data":{"rows":7,"name":"com.acme.export.finished","data_name":"a.csv"}}
            """,
            cloud,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "\"user_id\":\"ada\",\"project_id\":\"streets\",\"data\":{\"name\":\"ui.opened\"}}",
            cloud,
            StringComparison.Ordinal
        );
        Assert.Equal(new Outcomes(Stored: 1), await hosts.Database.OutcomesAsync());
        Assert.Contains(
            "transforms/cloud_events/trial",
            (await hosts.GetAsync("ops/audit")).ToJsonString(),
            StringComparison.Ordinal
        );
    }

    static async Task<string> FollowAsync(TransformPipeline hosts, string heading)
    {
        var (code, output) = await Bash.RunAsync(
            $$"""
            set -e -o pipefail; exec 2>&1
            export INGEST_URL={{hosts.Ingest.Url}} ALGORITHMS={{hosts.Folder.Path}}
            pipeline() { dotnet {{HostBuild.Program("Cli")}} "$@"; }
            mkdir -p "$ALGORITHMS/work" && cd "$ALGORITHMS/work"
            {{Documentation.Commands(Guide, heading)}}
            """,
            TimeSpan.FromMinutes(3)
        );
        Assert.True(code == 0, output);
        return output;
    }
}
