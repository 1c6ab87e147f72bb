using System.Text;
using Pipeline.Analysis;
using Pipeline.Analysis.Jobs;
using Pipeline.Contracts.Analysis;
using Pipeline.Contracts.Events;
using Pipeline.Processors.AnalysisJobs;
using Pipeline.Processors.AnalysisJobs.Invalid;
using Pipeline.Processors.Retries;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Unit.Tests.Processors.AnalysisJobs;

public sealed class JobRecordTests
{
    static JobRecord Read(string? value, byte[]? key = null, long offset = 7) =>
        JobRecord.Read(
            new FailedRecord
            {
                Source = new ConsumerPartition("analysis", "analysis.requests", "topic-id", 3),
                Offset = offset,
                Tenant = "acme",
                Key = key,
                Value = value is null ? null : Encoding.UTF8.GetBytes(value),
                AppendedAt = DateTimeOffset.UnixEpoch,
                Cause = JobRecord.PendingCause,
                FirstFailedAt = DateTimeOffset.UnixEpoch,
                LastFailedAt = DateTimeOffset.UnixEpoch,
                Attempt = 0,
            }
        );

    [Fact]
    public void The_id_comes_from_the_request_or_the_key_or_the_position()
    {
        Assert.Equal("own", Read("""{"request_id":"own","algorithm":"sum"}""", "key"u8.ToArray()).Job.Key.RequestId);
        Assert.Equal("key", Read("""{"algorithm":"sum"}""", "key"u8.ToArray()).Job.Key.RequestId);
        Assert.Equal("key", Read("no request", "key"u8.ToArray()).Job.Key.RequestId);
        foreach (
            var useless in (byte[]?[])
                [null, [], [0xFF], "a\0"u8.ToArray(), Encoding.UTF8.GetBytes(new string('k', 129))]
        )
            Assert.True(Guid.TryParse(Read("""{"algorithm":"sum"}""", useless).Job.Key.RequestId, out _));
        Assert.Equal(Read(null).Job.Key, Read("x").Job.Key);
        Assert.NotEqual(Read(null).Job.Key, Read(null, offset: 8).Job.Key);
    }

    [Theory]
    [InlineData("own", "{'priority':'urgent','parameters':{'request_id':'no'},'request_id':'own'}")]
    [InlineData("own", "{'request\\u005fid':'\\u006fwn'}")]
    [InlineData("own", "{'request_id':'own','request_id':'no'}")]
    [InlineData("own", "\ufeff{'request_id':'own','input':{'values':[1,")]
    [InlineData("own", "{'request_id':'own'")]
    [InlineData("own", "{'input':{'values':[NaN,-Infinity,]},/* c */'x':'\\ud800','request_id':'own'}")]
    [InlineData("own", "\u0000\u0000\u0000\u0000\u0001{'request_id':'own',")]
    [InlineData("own", "{'payload':{'request_id':'own'},'schema':null}")]
    [InlineData("own", "{'payload':{'x':NaN,'request_id':'own'},'schema':null}")]
    [InlineData("own", "{'schema':{},'payload':{'request_id':'own','inp")]
    [InlineData("own", "{'specversion':'1.0','id':'1','data':{'request_id':'own','inp")]
    [InlineData("42", "{'request_id':42}")]
    [InlineData("key", "{'request_id':42")]
    [InlineData("key", "{'request_id':'ow")]
    [InlineData("key", "{'request_id':'o'wn'}")]
    [InlineData("key", "{'request_id':NaN}")]
    [InlineData("key", "{'request_id':''}")]
    [InlineData("key", "{'request_id':'a\\u0000'}")]
    [InlineData("key", "{'request_id':'\\ud800'}")]
    [InlineData("key", "{'request_id':'schedule/a'}")]
    [InlineData("key", "{'data':{'request_id':'no'}}")]
    [InlineData("key", "[{'request_id':'no'}]")]
    [InlineData("key", "{'parameters':{oops,'request_id':'no'}}")]
    public void An_invalid_request_keeps_its_id_if_that_is_readable_and_allowed(string id, string json)
    {
        var read = Read(json.Replace('\'', '"'), "key"u8.ToArray());
        Assert.Equal((id, true), (read.Job.Key.RequestId, read.IsUnparsed));
    }

    [Fact]
    public void An_invalid_request_does_not_take_a_schedules_id_from_its_key() =>
        Assert.Equal(Read("{").Job.Key, Read("{", "schedule/a"u8.ToArray()).Job.Key);

    [Fact]
    public void The_error_of_an_invalid_request_has_its_digest_so_that_it_cannot_finish_another_job()
    {
        var read = Read("""{"request_id":"another-job"}""", "key"u8.ToArray());
        var error = InvalidRequestReporter.CreateError(read, JobRecord.PendingCause);
        Assert.Equal("another-job", error.Key.RequestId);
        Assert.Equal(Convert.ToHexStringLower(read.Job.Digest), error.InvalidRequestDigest);
    }

    [Fact]
    public void An_invalid_request_has_a_fault_and_keeps_its_bytes()
    {
        var read = Read("{");
        Assert.Equal(
            (null, AnalysisFaultCode.MalformedRequest, "", AnalysisPriority.Normal),
            (read.Request, read.Fault!.Reason, read.Job.Algorithm, read.Job.Priority)
        );
        Assert.Equal("{"u8.ToArray(), read.Record.Value);
        Assert.Equal("acme", read.Job.Key.Tenant);
    }

    [Fact]
    public void A_result_that_is_too_large_for_a_record_becomes_an_error()
    {
        var metadata = new AnalysisMetadata("native", "1", TimeSpan.FromMilliseconds(3), 9);
        var whole = new AnalysisOutcome(
            Encoding.UTF8.GetBytes($$"""{"values":"{{new string('1', JobLimits.MaxResultBytes - 13)}}"}"""),
            null,
            metadata
        );
        Assert.Same(whole, JobLimits.EnforceSizeLimit(whole));
        Assert.Null(
            AnalysisResultReader.Read(JobOutcomes.SerializeResult(new("acme", "id"), whole, 2), out var result)
        );
        Assert.Equal(
            ("id", TaskState.Completed, whole.Result.Length),
            (result!.RequestId, result.State, result.Result!.Length)
        );
        Assert.Contains("\"attempts\":2", result.Metadata, StringComparison.Ordinal);
        Assert.Equal(
            AnalysisFaultCode.TooLarge,
            JobLimits.EnforceSizeLimit(whole with { Result = new byte[JobLimits.MaxResultBytes + 1] }).Fault!.Reason
        );
        // Large metadata counts too.
        Assert.Equal(
            AnalysisFaultCode.TooLarge,
            JobLimits
                .EnforceSizeLimit(
                    new AnalysisOutcome(
                        "{}"u8.ToArray(),
                        null,
                        metadata with
                        {
                            Events = new AnalysedEvents(
                                null,
                                [.. Enumerable.Repeat(new string('u', 128), 10_000)],
                                null
                            ),
                        }
                    )
                )
                .Fault!.Reason
        );
    }

    [Fact]
    public void The_error_of_a_dead_letter_has_the_code_and_path_of_the_engine_or_else_its_own_code()
    {
        static AnalysisResult? ResultFor(FailureCause cause) =>
            AnalysisResultReader.Read(JobOutcomes.SerializeAbandoned(new("acme", "id"), cause), out var result)
                is { } problem
                ? throw new InvalidOperationException(problem)
                : result;
        var rejected = ResultFor(
            JobOutcomes.ToCause(
                new AnalysisFault(AnalysisFaultCode.InvalidParameters, "must be: a number", "/parameters/ddof"),
                null
            )
        )!;
        Assert.Equal(
            ("id", TaskState.Abandoned, "invalid_parameters", "must be: a number", "/parameters/ddof"),
            (rejected.RequestId, rejected.State, rejected.ErrorCode, rejected.ErrorMessage, rejected.ErrorPath)
        );
        var exhausted = JobOutcomes.ToCause(new AnalysisFault(AnalysisFaultCode.WorkerCrashed, "it died"), null) with
        {
            Reason = FaultReason.RetriesExhausted,
        };
        Assert.Equal(
            ("worker_crashed", "it died", ""),
            (ResultFor(exhausted)!.ErrorCode, ResultFor(exhausted)!.ErrorMessage, ResultFor(exhausted)!.ErrorPath)
        );
        Assert.Equal("killed_processor", ResultFor(exhausted with { Reason = FaultReason.KilledProcessor })!.ErrorCode);
        Assert.Equal(
            "unreadable_message",
            ResultFor(new FailureCause("receiving", "invalid", FaultReason.UnreadableMessage, "x"))!.ErrorCode
        );
    }

    [Theory]
    [InlineData(AnalysisFaultCode.InvalidParameters, "invalid", "analysis_refused", "engine:invalid_parameters")]
    [InlineData(AnalysisFaultCode.WorkerCrashed, "transient", "processor_failed", "engine:worker_crashed")]
    [InlineData(AnalysisFaultCode.Timeout, "transient", "processor_failed", "engine:timeout")]
    [InlineData(AnalysisFaultCode.AlgorithmFailed, "invalid", "analysis_refused", "engine:algorithm_failed")]
    internal void An_engine_fault_maps_to_the_causes_of_dead_letters(
        AnalysisFaultCode code,
        string kind,
        string reason,
        string fingerprint
    )
    {
        var cause = JobOutcomes.ToCause(new AnalysisFault(code, "why", "/at"), null);
        Assert.Equal(
            (kind, reason, fingerprint, "/at: why", "receiving"),
            (cause.Kind, new EventFault(cause.Reason).Code, cause.Fingerprint, cause.Message, cause.Stage)
        );
    }

    [Fact]
    public void Cost_estimates_follow_measurements_and_one_slow_call_has_a_limited_effect()
    {
        var costs = new CostCorrections();
        Assert.Equal(1, costs.GetFactor("mean"));
        costs.Record("mean", TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(1));
        Assert.Equal(10.9, costs.GetFactor("mean"), 9);
        for (var i = 0; i < 200; i++)
            costs.Record("mean", TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(20));
        Assert.Equal(2, costs.GetFactor("mean"), 6);
        costs.Record("mean", TimeSpan.FromMilliseconds(1), TimeSpan.FromMicroseconds(10));
        Assert.Equal(2, costs.GetFactor("mean"), 6);
        Assert.Equal(1, costs.GetFactor("median"));
    }
}
