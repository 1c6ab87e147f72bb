using System.Text.Json;
using Pipeline.Oracle;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Privacy;

/// <summary>
/// The processor is killed during an erasure and restarted. Meanwhile, the user keeps working and a client resends the
/// events that are being erased.
/// </summary>
[Release]
public sealed class KilledErasureTests
{
    const string User = "to be \"forgotten\"",
        Other = "other";
    const int EventsEach = 20;

    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    static readonly (string, string) ShortWrites = ("Pipeline__Influx__Timeout", "00:00:02");

    public static TheoryData<string> Points =>
        [
            "TakenUp",
            "InsidePostgres",
            "AfterPostgresCommit",
            "BeforePostgresScan",
            "BeforeInfluxDelete",
            "AfterInfluxDelete",
            "BeforeInfluxScan",
            "BeforeReceipt",
        ];

    [Theory]
    [MemberData(nameof(Points))]
    public Task The_next_processor_completes_an_interrupted_erasure_and_no_erased_event_returns(string point) =>
        EraseAsync([point]);

    [Fact]
    public Task An_erasure_completes_after_a_kill_at_each_of_its_steps() => EraseAsync([.. Points.Select(p => p.Data)]);

    static async Task EraseAsync(string[] points)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(3, withInflux: true);
        var processors = await pipeline.StartProcessorsAsync(ShortWrites, ("PIPELINE_ARMED", $"{points[0]}:KILL:1"));
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        var clients = new Clients(ingest);
        for (var batch = 0; batch < 10; batch++)
            await clients.SendNewAsync("before");
        await pipeline.WaitUntilStoredAsync();
        await pipeline.WaitForTaskStatesAsync();
        await Until.DoneAsync("InfluxDB has the points", pipeline.Influx!.PointsAsync, n => n == 10 * 2 * EventsEach);
        var erasure = await clients.EraseAsync();
        using var stopWorking = new CancellationTokenSource();
        var working = clients.WorkAsync(stopWorking.Token);
        foreach (var next in points.Skip(1).Append(null))
        {
            Assert.Equal(
                128 + HostProcess.SigKill,
                await processors.WaitForCompletionAsync(() =>
                    pipeline.Database.ValueAsync<string>(
                        "SELECT coalesce(string_agg(e::text, ';'), '') FROM control.erasures e"
                    )
                )
            );
            CurrentTest.Log($"The processor was killed. The next one is armed at {next ?? "no point"}");
            // After six kills in a row, the event that the processors were storing could be taken for a poison record.
            await pipeline.Database.RowsAsync("UPDATE rev_1.offsets SET tries = 0", _ => 0);
            await clients.ResendErasedAsync();
            processors = await pipeline.StartProcessorsAsync([
                ShortWrites,
                .. next is null ? [] : new[] { ("PIPELINE_ARMED", $"{next}:KILL:1") },
            ]);
        }
        await Until.DoneAsync(
            "every store is done",
            async () => (await clients.QueryAsync($"erasures/{erasure}")).GetRawText(),
            receipt =>
                receipt.Contains("\"status\":\"done\"", StringComparison.Ordinal)
                && !receipt.Contains("\"pending\"", StringComparison.Ordinal)
        );
        await stopWorking.CancelAsync();
        await working;
        await clients.ResendErasedAsync();
        await clients.SendNewAsync("afterwards");
        await pipeline.WaitUntilStoredAsync();
        await pipeline.WaitForTaskStatesAsync();
        Assert.Empty(
            await pipeline.Database.RowsAsync("SELECT reason FROM pipeline.dead_letters", r => r.GetString(0))
        );
        await AssertAsync(pipeline, clients, erasure);
    }

    static async Task AssertAsync(PipelineUnderTest pipeline, Clients clients, Guid erasure)
    {
        Assert.Equal(
            0,
            await pipeline.Database.ValueAsync<long>(
                $"SELECT count(*) FROM rev_1.events e, control.erasures r WHERE e.user_id = '{User}' AND e.received_at <= r.requested_at"
            )
        );
        Assert.Equal(
            0,
            await pipeline.Database.ValueAsync<long>(
                $"SELECT count(*) FROM control.erasures WHERE erasure_id = '{erasure}' AND user_id IS NOT NULL"
            )
        );
        var oracle = MetricsOracle.Of(clients.RemainingEvents);
        foreach (var user in (string[])[User, Other])
            Assert.Empty(
                oracle
                    .User(user)
                    .ForOlderClients()
                    .DifferencesFrom(await clients.QueryAsync($"events/stats/{Uri.EscapeDataString(user)}"))
            );
        // In the project "before", one user created objects that the other user changed.
        foreach (var project in oracle.Projects)
            Assert.Empty(
                oracle.Project(project).DifferencesFrom(await clients.QueryAsync($"stats/projects/{project}"))
            );
        // InfluxDB may lack points that the user sent during the erasure. It must have none of the erased points, and
        // all points of other users.
        await Until.DoneAsync(
            "InfluxDB has all points of the other user",
            async () => (await pipeline.Influx!.CountsAsync("user_id")).GetValueOrDefault(Other),
            n => n == (10 + clients.BatchesDuringErasure + 1) * EventsEach
        );
        await Until.DoneAsync(
            "InfluxDB has only the other user's points from before the erasure, and all points from after it",
            () => pipeline.Influx!.CountsAsync("project_id"),
            counts =>
                counts.GetValueOrDefault("before") == 10 * EventsEach
                && counts.GetValueOrDefault("afterwards") == 2 * EventsEach
        );
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    /// <summary>Sends batches for both users. A resent batch is identical to the original.</summary>
    sealed class Clients(HostProcess ingest)
    {
        readonly List<(string Project, JsonElement[] Events)> _batches = [];
        readonly Random _random = CurrentTest.NewRandom();
        int _erased,
            _resends;

        /// <summary>The number of batches that were sent during the erasure.</summary>
        public int BatchesDuringErasure => _batches.Count(b => b.Project == "meanwhile");

        /// <summary>The events that the statistics must include after the erasure.</summary>
        public IEnumerable<TraceEvent> RemainingEvents =>
            _batches
                .SelectMany((b, i) => b.Events.Where(e => i >= _erased || e.GetProperty("user_id").GetString() != User))
                .Select(e => new TraceEvent(e.GetRawText(), new DateTimeOffset(2024, 6, 1, 0, 0, 0, TimeSpan.Zero))
                {
                    DerivedId = Guid.CreateVersion7(),
                });

        public async Task<Guid> EraseAsync()
        {
            using var response = await PipelineUnderTest.Http.DeleteAsync(
                new Uri(ingest.Url, $"api/v1/events/events/{Uri.EscapeDataString(User)}")
            );
            Assert.Equal(202, (int)response.StatusCode);
            _erased = _batches.Count;
            return (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("erasure_id").GetGuid();
        }

        public async Task WorkAsync(CancellationToken cancellationToken)
        {
            using var timer = new PeriodicTimer(Pause);
            while (!cancellationToken.IsCancellationRequested)
            {
                await timer.WaitForNextTickAsync(CancellationToken.None);
                await SendNewAsync("meanwhile");
                await RepeatAsync(_random.Next(_erased));
            }
        }

        public async Task ResendErasedAsync()
        {
            _resends++;
            for (var batch = 0; batch < _erased; batch++)
                await RepeatAsync(batch);
        }

        public Task SendNewAsync(string project)
        {
            var number = _batches.Count;
            var events =
                from i in Enumerable.Range(0, EventsEach)
                from user in (string[])[User, Other]
                select JsonSerializer.SerializeToElement(
                    new
                    {
                        // Half of the events have an id, and the others get one from their batch and index. The oracle
                        // uses different ids for those. That is safe, because ids only break ties between events with
                        // the same user and time, and there are no such events.
                        event_id = i % 2 == 0 ? Guid.CreateVersion7() : (Guid?)null,
                        event_type = "annotation",
                        timestamp = new DateTime(2024, 5, 1, 0, 0, 0, DateTimeKind.Utc)
                            .AddMinutes(number)
                            .AddMilliseconds((i * 2500) + (user == Other ? 100 : 0)),
                        user_id = user,
                        project_id = project,
                        tool = "t",
                        data = new
                        {
                            type = _random.Next(4) switch
                            {
                                0 => "update",
                                1 => "save",
                                2 => "complete",
                                _ => "create",
                            },
                            annotationType = "box",
                            duration = _random.Next(60_000),
                            success = _random.Next(10) > 0,
                            objectId = $"{number}-{i / 3}",
                        },
                    }
                );
            _batches.Add((project, [.. events]));
            // While no processor runs, a partition with a size limit can fill up. The batch is then retried, as a
            // client would do.
            return Until.DoneAsync(
                $"batch {number} is accepted",
                () => VerdictsAsync(number),
                verdicts => verdicts.Length == 0,
                // Processors that are killed one after another may store nothing. Each resend marks a new one.
                async () => $"{_resends} resends, backlog {await BacklogAsync()}"
            );
        }

        async Task RepeatAsync(int batch) =>
            Assert.All(await VerdictsAsync(batch), verdict => Assert.Equal("retry", verdict));

        /// <returns>The verdicts of the events that were not accepted.</returns>
        async Task<string[]> VerdictsAsync(int batch)
        {
            using var response = await PipelineUnderTest.Http.PostAsJsonAsync(
                new Uri(ingest.Url, "api/v1/events/batch"),
                new { batch_id = $"b{batch}", events = _batches[batch].Events }
            );
            var body = await response.Content.ReadFromJsonAsync<JsonElement>();
            return body.TryGetProperty("results", out var results)
                ? [.. results.EnumerateArray().Select(r => r.GetProperty("verdict").GetString()!)]
                : [body.GetProperty("code").GetString() == "backlog_full" ? "retry" : body.GetRawText()];
        }

        async Task<string> BacklogAsync() =>
            (await PipelineUnderTest.Http.GetFromJsonAsync<JsonElement>(new Uri(ingest.Url, "health")))
                .GetProperty("backlog")
                .GetRawText();

        public Task<JsonElement> QueryAsync(string path) =>
            PipelineUnderTest.Http.GetFromJsonAsync<JsonElement>(new Uri(ingest.Url, $"api/v1/{path}"));
    }
}
