using System.Text.Json;
using Pipeline.Operations.Doctor;

namespace Pipeline.Unit.Tests.Operations.Doctor;

public sealed class FindingGroupTests
{
    /// <summary>Each finding is written as cause:subject, and each group as its main finding and its size.</summary>
    [Theory]
    [InlineData("server_failing:influxdb server_down:influxdb server_down:influxdb", "server_down:influxdb*3")]
    [InlineData("server_down:influxdb server_failing:postgres", "server_failing:postgres*1 server_down:influxdb*1")]
    [InlineData("batches_waiting: retention:x server_down:kafka", "server_down:kafka*3")]
    [InlineData(
        "batches_waiting: retention:x server_down:rabbitmq",
        "server_down:rabbitmq*1 batches_waiting:*1 retention:x*1"
    )]
    [InlineData("engine_down:a processors_down: processors_down:", "processors_down:*3")]
    [InlineData("dead_letters: dead_letter_flood:a dead_letter_flood:b", "dead_letter_flood:a*2 dead_letter_flood:b*1")]
    [InlineData("processors_down:engine paused:events-postgres", "paused:events-postgres*1 processors_down:engine*1")]
    [InlineData("role_missing:failures processors_down:", "processors_down:*1 role_missing:failures*1")]
    [InlineData("retention:last_error paused:events-postgres", "paused:events-postgres*1 retention:last_error*1")]
    [InlineData("paused:analysis paused:events-postgres", "paused:events-postgres*1 paused:analysis*1")]
    [InlineData("dead_letters: other:disk other:clock other:disk", "other:disk*2 other:clock*1 dead_letters:*1")]
    [InlineData(
        "server_down:postgres_replica server_failing:postgres_replica records_lost:t",
        "records_lost:t*1 server_down:postgres_replica*2"
    )]
    public void Findings_are_grouped_by_cause_with_the_worst_first(string findings, string groups)
    {
        var found = findings
            .Split(' ')
            .Select(f => new Finding(
                "host",
                f,
                "fix",
                JsonSerializer.Deserialize<Cause>($"\"{f.Split(':')[0]}\""),
                f.Split(':')[1]
            ))
            .ToList();

        Assert.Equal(
            groups,
            string.Join(' ', FindingGroup.Of(found).Select(g => $"{g.Main.What}*{g.Related.Count + 1}"))
        );
    }

    [Fact]
    public void Stopped_partitions_of_one_consumer_are_one_finding_with_every_command()
    {
        var group = Assert.Single(
            FindingGroup.Of(
                from fix in (string[])["accept 0", "accept 1"]
                select new Finding("processors", "stopped", fix, Cause.PartitionStopped, "events-postgres")
                {
                    Processor = fix,
                }
            )
        );

        Assert.Equal("accept 0; accept 1", group.Fix);
        Assert.Equal(["processors accept 0", "processors accept 1"], group.Reporters);
    }
}
