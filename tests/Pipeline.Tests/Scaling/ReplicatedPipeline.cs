using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Scaling;

/// <summary>A pipeline on a PostgreSQL with a streaming standby. Both servers log every statement.</summary>
sealed class ReplicatedPipeline : IAsyncDisposable
{
    public const string ReplicaSetting = "Pipeline__Postgres__ReplicaConnectionString";

    readonly Stack<IAsyncDisposable> _owned = [];

    public OwnPostgres Primary { get; private set; } = null!;
    public OwnPostgres Standby { get; private set; } = null!;
    public TestDatabase Database { get; private set; } = null!;
    public PipelineUnderTest Pipeline { get; private set; } = null!;
    public HostProcess Processors { get; private set; } = null!;

    public string StandbyUri => Standby.Uri("work");

    (string, string) PrimarySetting => ("Pipeline__Postgres__ConnectionString", Database.Uri);

    /// <summary>Stores four days of simulated work.</summary>
    public async Task StartAsync()
    {
        Primary = Own(
            await OwnPostgres.StartAsync(
                "logging_collector=on",
                "log_statement=all",
                "log_line_prefix=%a:",
                "log_rotation_size=0",
                "log_rotation_age=0",
                "log_parameter_max_length=0"
            )
        );
        Standby = Own(await Primary.StartStandbyAsync());
        Database = Own(await TestDatabase.CreateAsync("work", Primary.Uri()));
        Pipeline = Own(await PipelineUnderTest.CreateAsync(2));
        Processors = await Pipeline.StartProcessorsAsync(PrimarySetting);
        await Until.DoneAsync("the schema exists", Database.HasSchemaAsync, exists => exists);
        var (exitCode, output) = await Pipeline.CommandAsync(
            "DevTool",
            [
                .. "simulate --users 8 --days 4 --rate 60 --seed 3 --until 2024-06-14T20:00:00Z --to topic".Split(' '),
                .. (string[])
                    ["--kafka", Pipeline.Topic.Servers, "--topic", Pipeline.Topic.Name, "--postgres", Database.Uri],
            ]
        );
        Assert.True(exitCode == 0, output);
        const string unfollowed = """
            SELECT (SELECT count(*) FROM rev_1.changed_task_days) + count(*) FROM rev_1.offsets o
            LEFT JOIN rev_1.followed_logs f USING (log_id) WHERE o.next_offset > coalesce(f.next_offset, o.first_offset)
            """;
        await Until.DoneAsync("tasks are followed", () => Database.ValueAsync<long>(unfollowed), rows => rows == 0);
    }

    public Task<HostProcess> StartIngestAsync(string replica) =>
        Pipeline.StartIngestAsync(PrimarySetting, (ReplicaSetting, replica), ("Pipeline__Ingest__Operations", "true"));

    /// <summary>Waits until <c>/health</c> reports this error for the replica, or none if it is null.</summary>
    public static Task ReportsAsync(HostProcess ingest, string? error) =>
        Until.DoneAsync(
            $"/health reports {error ?? "a usable replica"}",
            async () => JsonNode.Parse(await GetAsync(ingest, "health"))!,
            health =>
                health["dependencies"]!["postgres_replica"] is { } replica
                && (bool)replica["healthy"]! == (error is null)
                && (
                    error is null || ($"{health["status"]}" == "degraded" && $"{replica["last_error"]}".Contains(error))
                )
        );

    public static async Task<string> GetAsync(HostProcess ingest, string route)
    {
        using var response = await PipelineUnderTest.Http.GetAsync(new Uri(ingest.Url, $"api/v1/{route}"));
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{route}: {body}");
        return body;
    }

    /// <summary>Returns the response and whether each server's statistics pool read the views for it.</summary>
    public async Task<(string Body, bool OnPrimary, bool OnStandby)> TraceAsync(HostProcess ingest, string route)
    {
        var (primary, standby) = (await ReadsAsync(Primary), await ReadsAsync(Standby));
        var body = await GetAsync(ingest, route);
        return (body, await ReadsAsync(Primary) > primary, await ReadsAsync(Standby) > standby);
    }

    /// <summary>On a busy machine, a request may rightly use the primary. So this repeats it until it doesn't.</summary>
    public async Task<string> ReadOnStandbyAsync(HostProcess ingest, string route) =>
        (
            await Until.DoneAsync(
                $"only the standby serves {route}",
                () => TraceAsync(ingest, route),
                r => r is (_, false, true)
            )
        ).Body;

    static async Task<int> ReadsAsync(OwnPostgres server)
    {
        // The log is written asynchronously, but in order.
        var marker = $"{Guid.NewGuid():N}";
        await server.ExecuteAsync($"SELECT '{marker}'");
        var log = "";
        await Until.DoneAsync(
            "the log is written",
            async () => (log = await server.LogAsync()).Contains(marker),
            has => has
        );
        return log.Replace("\n\t", " ")
            .Split('\n')
            .Count(line =>
                line.StartsWith("pipeline-statistics:", StringComparison.Ordinal) && line.Contains(" pipeline.")
            );
    }

    T Own<T>(T part)
        where T : IAsyncDisposable
    {
        _owned.Push(part);
        return part;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_owned.TryPop(out var part))
            return;
        try
        {
            await part.DisposeAsync();
        }
        finally
        {
            await DisposeAsync();
        }
    }
}
