using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Operations.DeadLetters.Redrive;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Unit.Tests.Operations.DeadLetters.Redrive;

public sealed class RedriveRecordBuilderTests
{
    const string Topic = "efficiency.events",
        Ingest = "1;1704000000000;team;b;4;;tool;";

    static readonly DateTime Logged = new(2024, 1, 1, 0, 0, 0, 123, DateTimeKind.Utc);

    static StoredDeadLetter DeadLetter(
        string topic = Topic,
        string consumer = "events-postgres",
        string reason = "missing_field",
        bool? trusted = true,
        byte[]? value = null,
        params (string Name, string Value)[] headers
    ) =>
        new(
            consumer,
            topic,
            "a/b",
            3,
            7,
            "team",
            "processing",
            "invalid",
            reason,
            "m",
            "f",
            1,
            null,
            null,
            Logged,
            Logged,
            Logged,
            null,
            null,
            "k"u8.ToArray(),
            [.. headers.Select(h => new DeadLetterHeader(h.Name, Encoding.ASCII.GetBytes(h.Value)))],
            value ?? "{}"u8.ToArray(),
            2,
            false
        )
        {
            HeadersTrusted = trusted,
        };

    static List<string> Headers(RedriveRecord record) =>
        [.. record.Headers.Select(h => $"{h.Name}={Encoding.ASCII.GetString(h.Value!)}")];

    static RedriveRecord Build(StoredDeadLetter deadLetter)
    {
        Assert.Null(new RedriveRecordBuilder(Topic, null).TryBuild(deadLetter, out var record));
        return record!;
    }

    [Fact]
    public void The_record_is_the_original_with_the_position_of_its_dead_letter()
    {
        var record = Build(
            DeadLetter(
                headers: [("ingest", Ingest), ("attempt-sent-at", "5"), ("traceparent", "00-1-2-01"), ("own", "x")]
            )
        );
        Assert.Equal(("k", "{}"), (Encoding.UTF8.GetString(record.Key!), Encoding.UTF8.GetString(record.Value)));
        Assert.Equal(
            [
                $"ingest={Ingest}",
                $"redrive=1;a%2Fb;3;7;{EventIdentity.FromBatch("b", 4, "{}"u8)}",
                "attempt-sent-at=5",
                "own=x",
            ],
            Headers(record)
        );
    }

    /// <summary>
    /// The processors trust the headers in Ingest's topic, so an untrusted header must not be copied there.
    /// </summary>
    [Theory]
    [InlineData("theirs", false, true)]
    [InlineData("theirs", null, false)]
    [InlineData(Topic, true, false)]
    public void Without_a_trusted_header_a_new_one_is_built_from_the_record(string topic, bool? trusted, bool hasHeader)
    {
        var record = Build(
            DeadLetter(
                topic,
                trusted: trusted,
                headers: hasHeader ? [("ingest", "1;1;victim;b;0;;;"), ("redrive", "x"), ("attempt-sent-at", "5")] : []
            )
        );
        Assert.Equal(
            ["ingest=1;1704067200123;team;;0;;;", $"redrive=1;a%2Fb;3;7;{EventIdentity.FromLog("a/b", 3, 7)}"],
            Headers(record)
        );
    }

    [Fact]
    public void A_dead_letter_of_a_redrive_keeps_the_first_id()
    {
        var before = new RedriveHeader("a/b", 3, 1, Guid.NewGuid());
        var record = Build(
            DeadLetter(headers: [("ingest", Ingest), ("redrive", Encoding.ASCII.GetString(before.Encode()))])
        );
        Assert.Contains($"redrive=1;a%2Fb;3;7;{before.DerivedId}", Headers(record));
    }

    public static IEnumerable<ITheoryDataRow> Rejected() =>
        new TheoryData<StoredDeadLetter, string>
        {
            { DeadLetter(consumer: "analysis"), "another request_id" },
            { DeadLetter(consumer: "results-postgres"), "Only events" },
            { DeadLetter(trusted: false), "TrustHeaders" },
            { DeadLetter("theirs", trusted: null, headers: ("ingest", Ingest)), "trusted the headers of theirs" },
            { DeadLetter(headers: ("ingest", "2;future")), "cannot be read" },
        };

    [Theory]
    [MemberData(nameof(Rejected), DisableDiscoveryEnumeration = true)]
    internal void A_record_that_cannot_keep_its_identity_is_rejected_with_the_reason(
        StoredDeadLetter deadLetter,
        string expected
    )
    {
        Assert.Contains(
            expected,
            new RedriveRecordBuilder(Topic, null).TryBuild(deadLetter, out var record),
            StringComparison.Ordinal
        );
        Assert.Null(record);
    }

    [Theory]
    [InlineData("events-influx", "influx_refused", "without a patch")]
    [InlineData("events-postgres", "killed_processor", "crashed the processors")]
    [InlineData("events-postgres", "missing_field", "does not apply")]
    public void A_patch_is_rejected_if_it_is_unsafe_or_does_not_apply(string consumer, string reason, string expected)
    {
        EventPatch.TryRead(JsonNode.Parse("""[{"op":"remove","path":"/x"}]"""), out var patch);
        Assert.Contains(
            expected,
            new RedriveRecordBuilder(Topic, patch).TryBuild(DeadLetter(consumer: consumer, reason: reason), out _),
            StringComparison.Ordinal
        );
    }
}
