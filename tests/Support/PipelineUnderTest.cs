using System.Diagnostics;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Support;

/// <summary>
/// One test's pipeline: a new topic, a database, optionally an InfluxDB bucket, and the hosts that the test starts.
/// Disposing it stops the hosts and deletes the rest. The hosts' last log lines go to the test output, which is printed
/// if the test fails.
/// </summary>
public sealed class PipelineUnderTest : IAsyncDisposable
{
    const int LinesShown = 60;

    readonly string _id;
    readonly List<HostProcess> _hosts = [];
    readonly bool _ownsInflux;

    PipelineUnderTest(string id, TestTopic topic, TestDatabase database, InfluxStore? influx, bool ownsInflux)
    {
        (_id, Topic, Database, Influx, _ownsInflux) = (id, topic, database, influx, ownsInflux);
        Conservation = new ConservationPoller(database);
    }

    public TestTopic Topic { get; }

    /// <summary>The topics of analysis jobs. They are set by <see cref="WithAnalysisAsync(int)"/>.</summary>
    public TestTopic Requests { get; private set; } = null!;

    /// <inheritdoc cref="Requests"/>
    public TestTopic Results { get; private set; } = null!;

    string RequestsName => _id + ".requests";

    string ResultsName => _id + ".results";

    public TestDatabase Database { get; }
    public InfluxStore? Influx { get; }
    public ConservationPoller Conservation { get; }

    /// <param name="influx">A bucket on a server that the test owns. It is deleted with that server.</param>
    /// <param name="isEmpty">Whether the database starts empty, so that the hosts must create the schema.</param>
    /// <param name="newTopic">Creates a topic with the given name on a broker other than the shared one.</param>
    /// <param name="postgres">The URI of a server other than the shared one. The database starts empty there.</param>
    public static async Task<PipelineUnderTest> CreateAsync(
        int partitions = 12,
        bool withInflux = false,
        InfluxStore? influx = null,
        Func<string, Task<TestTopic>>? newTopic = null,
        bool isEmpty = false,
        string? databaseOptions = null,
        string? postgres = null
    )
    {
        var id = $"t{Guid.NewGuid():N}"[..16];
        var topic = newTopic is null ? await TestTopic.CreateAsync(id, partitions) : await newTopic(id);
        var database = await TestDatabase.CreateAsync(
            id,
            postgres,
            databaseOptions ?? (isEmpty || postgres is not null ? "" : await MigratedTemplate.OptionsAsync())
        );
        return new PipelineUnderTest(
            id,
            topic,
            database,
            influx ?? (withInflux ? await InfluxStore.CreateAsync(id) : null),
            ownsInflux: influx is null
        );
    }

    public Task<PipelineUnderTest> WithAnalysisAsync(int partitions) =>
        WithAnalysisAsync(name => TestTopic.CreateAsync(name, partitions));

    public async Task<PipelineUnderTest> WithAnalysisAsync(Func<string, Task<TestTopic>> newTopic)
    {
        Requests = await newTopic(RequestsName);
        Results = await newTopic(ResultsName);
        return this;
    }

    public async Task<HostProcess> StartIngestAsync(params (string Name, string Value)[] settings)
    {
        var host = await LaunchIngestAsync(settings);
        await Until.DoneAsync(
            $"{host.Name} is ready",
            async () => (int)(await Http.GetAsync(new Uri(host.Url, "health/ready"))).StatusCode,
            status => status == 200,
            host.ProgressAsync
        );
        return host;
    }

    /// <summary>
    /// Starts Ingest and waits until it listens. It may not be ready, for example if there is no broker.
    /// </summary>
    public async Task<HostProcess> LaunchIngestAsync(params (string Name, string Value)[] settings)
    {
        var host = Launch("Ingest", [.. IngestSettings(), .. settings]);
        await host.WaitUntilListeningAsync();
        return host;
    }

    /// <summary>Starts a processor. It doesn't wait for the consumer group to assign partitions.</summary>
    public async Task<HostProcess> StartProcessorsAsync(params (string Name, string Value)[] settings)
    {
        var host = LaunchProcessors(settings);
        await host.WaitUntilListeningAsync();
        return host;
    }

    /// <summary>The most recently started tests/FailingProcessor host on this pipeline's topic.</summary>
    public HostProcess Failing { get; private set; } = null!;

    public HostProcess LaunchFailing(RabbitQueues queues, params (string Name, string Value)[] settings) =>
        Failing = Launch(
            "FailingProcessor",
            [
                .. ProcessorsSettings(),
                ("Pipeline__Processors__Roles", "failures"),
                ("PIPELINE_FAILING", "1"),
                .. queues.Settings,
                .. settings,
            ]
        );

    /// <summary>Counts the failing processor's records that have succeeded or become dead letters.</summary>
    public async Task<long> CountFailingFinishedAsync() =>
        await Database.ValueAsync<bool>("SELECT to_regclass('failing.successes') IS NOT NULL")
            ? await Database.ValueAsync<long>(
                "SELECT (SELECT count(*) FROM failing.successes) + (SELECT count(*) FROM pipeline.dead_letters WHERE consumer = 'failing')"
            )
            : 0;

    /// <summary>
    /// Waits until the number of finished records meets the condition. Retries and crashes finish no records for a
    /// while, so each execution and each process start also counts as progress.
    /// </summary>
    /// <param name="poll">Replaces the default count, for tests that must act on each poll.</param>
    public Task WaitForFailingFinishedAsync(string what, Func<long, bool> condition, Func<Task<long>>? poll = null) =>
        Until.DoneAsync(what, poll ?? CountFailingFinishedAsync, condition, FailingProgressAsync);

    /// <summary>A progress marker that changes with each execution and each start of the failing processor.</summary>
    public async Task<string> FailingProgressAsync() =>
        await Database.ValueAsync<bool>("SELECT to_regclass('failing.attempts') IS NOT NULL")
            ? $"; {await Database.ValueAsync<long>("SELECT count(*) FROM failing.attempts")} executions by {_hosts.Count} processes"
            : $"; {_hosts.Count} processes, {await Failing.ProgressAsync()}";

    public HostProcess LaunchProcessors(params (string Name, string Value)[] settings) =>
        Launch("Processors", [.. ProcessorsSettings(), .. settings]);

    /// <summary>Starts both hosts in one process, with the command <c>all</c>.</summary>
    public HostProcess LaunchAll(params (string Name, string Value)[] settings) =>
        new(
            "Cli",
            Merge([.. IngestSettings(), .. ProcessorsSettings(), .. settings]),
            "all",
            "--processors-urls=http://127.0.0.1:0"
        );

    /// <summary>Runs a host's command to completion.</summary>
    public async Task<(int ExitCode, string Output)> CommandAsync(
        string host,
        string[] arguments,
        params (string Name, string Value)[] settings
    )
    {
        await using var process = new HostProcess(
            host,
            Merge([.. host == "Ingest" ? IngestSettings() : ProcessorsSettings(), .. settings]),
            arguments
        );
        var exitCode = await process.WaitForCompletionAsync();
        return (exitCode, process.Output);
    }

    public static HttpClient Http { get; } = new() { Timeout = TimeSpan.FromSeconds(60) };

    /// <summary>
    /// Waits until every partition is stored at least up to the end offset that it has at the time of the call.
    /// </summary>
    /// <param name="usualTime">See <see cref="Until"/>. Without it, the wait lasts as long as there is progress.</param>
    public async Task WaitUntilStoredAsync(TimeSpan? usualTime = null)
    {
        var started = Stopwatch.GetTimestamp();
        var ends = await Topic.EndOffsetsAsync();
        const string what = "every partition is stored up to its end";
        await (
            usualTime is { } time
                ? Until.TrueAsync(what, time, MissingAsync, missing => missing.Length == 0)
                : Until.DoneAsync(what, MissingAsync, missing => missing.Length == 0, AcquisitionProgressAsync)
        );
        CurrentTest.Log(
            $"stored to the end ({ends.Values.Sum()} offsets) after {Stopwatch.GetElapsedTime(started).TotalSeconds:F1} s"
        );

        async Task<string> MissingAsync()
        {
            var next = await Database.NextOffsetsAsync();
            return string.Join(
                ", ",
                ends.Where(e => next.GetValueOrDefault(e.Key, -1) < e.Value)
                    .OrderBy(e => e.Key)
                    .Select(e => $"[{e.Key}] {(next.TryGetValue(e.Key, out var n) ? n : "none")} of {e.Value}")
            );
        }
    }

    /// <summary>
    /// A progress marker that counts partition acquisitions. Nothing else changes while a record keeps crashing
    /// processes.
    /// </summary>
    public async Task<string> AcquisitionProgressAsync() =>
        await Database.HasSchemaAsync()
            ? $"; {await Database.ValueAsync<long>("SELECT coalesce(sum(epoch), 0)::bigint FROM pipeline.offsets")} acquisitions"
            : "";

    /// <summary>
    /// Waits until every closed day is rolled up and none has changed since. A day closes a few hours after midnight.
    /// </summary>
    public Task WaitForDailyRollupAsync() =>
        Until.DoneAsync(
            "every day is rolled up",
            () =>
                Database.ValueAsync<bool>(
                    """
                    SELECT (SELECT added_up_before FROM pipeline.days_state) > now() - interval '3 days' AND NOT EXISTS (SELECT FROM pipeline.changed_days)
                        AND (SELECT sum(events) FROM pipeline.activity_days) = (SELECT sum(events) FROM pipeline.activity WHERE bucket < (SELECT added_up_before FROM pipeline.days_state))
                    """
                ),
            done => done,
            () =>
                Database.ValueAsync<string>(
                    "SELECT concat_ws(' ', (SELECT added_up_before FROM pipeline.days_state), (SELECT count(*) FROM pipeline.changed_days))"
                )
        );

    /// <summary>Waits until the states and times of annotation tasks reflect all stored events.</summary>
    public async Task WaitForTaskStatesAsync()
    {
        var live = await Database.ValueAsync<string>("SELECT revision FROM control.live");
        await Until.DoneAsync(
            "annotation tasks are up to date",
            () =>
                Database.ValueAsync<long>(
                    $"""
                    SELECT (SELECT count(*) FROM {live}.offsets o LEFT JOIN {live}.followed_logs f USING (log_id) WHERE o.next_offset > coalesce(f.next_offset, o.first_offset))
                        + (SELECT count(*) FROM {live}.changed_task_days)
                    """
                ),
            missing => missing == 0,
            () =>
                Database.ValueAsync<string>(
                    $"SELECT concat_ws(' ', (SELECT sum(next_offset) FROM {live}.followed_logs), (SELECT count(*) FROM {live}.changed_task_days))"
                )
        );
        // Ingest caches for one second that there are no annotation tasks.
        await Task.Delay(TimeSpan.FromSeconds(1.1));
    }

    /// <summary>Counts the offsets that are stored so far.</summary>
    public async Task<long> CountStoredOffsetsAsync() =>
        await Database.HasSchemaAsync()
            ? await Database.ValueAsync<long>(
                "SELECT coalesce(sum(next_offset - first_offset), 0)::bigint FROM pipeline.offsets"
            )
            : 0;

    public Task WaitForStoredOffsetsAsync(long offsets, TimeSpan? usualTime = null) =>
        usualTime is { } time
            ? Until.TrueAsync($"{offsets} offsets are stored", time, CountStoredOffsetsAsync, passed =>
                passed >= offsets
            )
            : Until.DoneAsync(
                $"{offsets} offsets are stored",
                CountStoredOffsetsAsync,
                passed => passed >= offsets,
                AcquisitionProgressAsync
            );

    HostProcess Launch(string host, (string, string)[] settings)
    {
        var process = new HostProcess(host, Merge(settings));
        _hosts.Add(process);
        return process;
    }

    (string, string)[] IngestSettings() =>
        [
            .. CommonSettings(),
            ("Pipeline__Kafka__EventsTopic", Topic.Name),
            ("Pipeline__Kafka__RequestsTopic", RequestsName),
            .. InfluxSettings(),
        ];

    (string, string)[] ProcessorsSettings() =>
        [
            .. CommonSettings(),
            ("Pipeline__Kafka__EventTopics__0__Name", Topic.Name),
            ("Pipeline__Kafka__RequestTopics__0__Name", RequestsName),
            ("Pipeline__Kafka__ResultsTopic", ResultsName),
            ("Pipeline__Kafka__GroupPrefix", _id + "."),
            ("Pipeline__Kafka__SessionTimeout", "00:00:06"),
            ("Pipeline__Kafka__Partitions", $"{Topic.Partitions}"),
            ("Pipeline__Processors__TaskTimesInterval", "00:00:00"),
            ("Pipeline__Processors__Roles", Influx is null ? "events-postgres" : "events-postgres,events-influx"),
            .. InfluxSettings(),
            .. Topic.IsEmbedded ? ShortFetches : [],
        ];

    /// <summary>The embedded broker holds an empty fetch for its whole timeout, even if a record arrives.</summary>
    static readonly (string, string)[] ShortFetches = [("Pipeline__Kafka__Client__fetch_wait_max_ms", "50")];

    (string, string)[] InfluxSettings() => [.. Influx?.Settings.Select(s => (s.Key, s.Value)) ?? []];

    /// <summary>
    /// The product's default PostgreSQL connect timeout, for tests in which the server hangs. Other tests use a longer
    /// one, to allow for a busy machine.
    /// </summary>
    public static readonly (string Name, string Value) DefaultConnectTimeout = (
        "Pipeline__Postgres__ConnectTimeout",
        $"{new PostgresOptions().ConnectTimeout}"
    );

    (string, string)[] CommonSettings() =>
        [
            ("Pipeline__Kafka__BootstrapServers", Topic.Servers),
            ("Pipeline__Postgres__ConnectionString", Database.Uri),
            ("Pipeline__Postgres__ConnectTimeout", "00:00:30"),
        ];

    /// <summary>If a setting is given twice, the last value is used.</summary>
    static Dictionary<string, string> Merge((string Name, string Value)[] settings)
    {
        var merged = new Dictionary<string, string>();
        foreach (var (name, value) in settings)
            merged[name] = value;
        return merged;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
            CurrentTest.Log($"--- the last lines of {host.Name}\n{host.Tail(LinesShown)}");
        // A host that fails to stop is reported below, after the cleanup.
        await Task.WhenAll(_hosts.Select(host => host.AbortAsync()))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Conservation.DisposeAsync();
        await Database.DisposeAsync();
        await Topic.DisposeAsync();
        foreach (var topic in (TestTopic?[])[Requests, Results])
            await (topic?.DisposeAsync() ?? default);
        if (Influx is not null && _ownsInflux)
            await Influx.DisposeAsync();
        // Last, because a host that has printed a secret fails here.
        foreach (var host in _hosts)
            await host.DisposeAsync();
    }
}
