using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Contracts;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Mirror.MirroredPipeline;

namespace Pipeline.Pipeline.Tests.Mirror;

[Slow]
public sealed class MirrorTests
{
    const string Frame = """{"name":"frame"}""";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_guide_goes_from_the_command_to_a_query_in_DuckDB()
    {
        await using var mirror = await StartAsync();
        string Box(string user, int ms) =>
            Event(
                user,
                $$"""{"type":"Created","annotationType":"box","duration":"{{ms}}","success":1}""",
                "annotation"
            );
        await mirror.SendAsync(Box("ada", 1000), Box("ada.l", 3000), Box("ben", 7000), Event("ben", Frame));
        await mirror.Hosts.CallAsync(HttpMethod.Put, "team/people/ada", """{"user_name":"Ada","team":"North"}""");
        await mirror.Hosts.CallAsync(HttpMethod.Put, "team/merges/ada.l", """{"into":"ada"}""");

        var (code, output) = await Bash.RunAsync(
            $$"""
            set -e -o pipefail; exec 2>&1
            export INGEST_URL={{mirror.Hosts.Ingest.Url.ToString().TrimEnd('/')}}
            pipeline() { dotnet {{HostBuild.Program("Cli")}} "$@"; }
            duckdb() { {{DuckDb}} -csv "$@"; }
            cd {{mirror.Root}}
            {{Documentation.Commands("docs/analyze/warehouse.md", "Copy events to a warehouse")}}
            {{Documentation.Commands("docs/analyze/warehouse.md", "Use another loader")}}
            """,
            TimeSpan.FromMinutes(2)
        );

        Assert.True(code == 0, output);
        Assert.Contains("Days: 1 written (4 events", output, StringComparison.Ordinal);
        Assert.Contains("Ada,North,2,2000.0\nben,NULL,1,7000.0", output, StringComparison.Ordinal);
        Assert.Contains(
            """
            "data":{"type":"create","annotationType":"box","duration":7000,"success":true}
            """,
            output,
            StringComparison.Ordinal
        );
        var audit = (await mirror.Hosts.GetAsync("ops/audit")).ToJsonString();
        Assert.Contains("\"/api/v1/ops/mirror/days\"", audit, StringComparison.Ordinal);
        Assert.Contains("/api/v1/ops/mirror/days/20", audit, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Files_have_typed_columns_every_kind_of_event_and_no_erased_id()
    {
        await using var mirror = await StartAsync();
        string[] users = ["a", "B", "é", "Zed", "\uFF5E", "😀"];
        var large = Event("ada", $$"""{"name":"large","text":"{{new string('x', 400_000)}}"}""");
        await mirror.SendAsync([
            .. users.Select(user => Event(user, Frame)),
            .. Enumerable.Range(0, 30).Select(_ => $"{large[..13]}{Guid.NewGuid()}{large[49..]}"),
            Event("eve", Frame),
            Event("7", Frame),
            Event(
                "ada",
                "{\n"
                    + """ "name":"seen","by":[{"userId":"eve"},{"userId":"ben"}],"x":{"user\u005fid":7.0},"note":"eve","big":12345678901234567890}""",
                more: ""","task_id":"t1","session_id":"s1","tool":"editor","metadata":{"assignee":"eve","os":"linux"}"""
            ),
            Event("ada", """{"action":"heartbeat","element":"page"}""", "user_interaction", ",\"session_id\":\"s2\""),
            Event(
                "ada",
                """{"type":"save","annotationType":"box","duration":5,"durationUnknown":true,"success":true}""",
                "annotation"
            ),
        ]);
        await mirror.AgeAsync("CASE user_id WHEN 'eve' THEN 3 WHEN '7' THEN 3 WHEN 'ada' THEN 2 ELSE 1 END");
        var days = Written(await mirror.MirrorAsync());

        await mirror.Hosts.RunAsync("erasure", "start", "7", "--wait", "--yes");
        Assert.Equal(days[..2], Written(await mirror.MirrorAsync()));
        var receipt = await mirror.Hosts.RunAsync("erasure", "start", "eve", "--wait", "--yes");
        var report = await mirror.MirrorAsync();

        Assert.Matches("mirror\texpired days\t.*can't reach", receipt);
        Assert.Equal([days[1]], Written(report));
        Assert.Equal(($"[\"{days[0]}\"]", 1), (report["removed"]!.ToJsonString(), (int)report["unchanged"]!));
        Assert.Equal(
            """t1 s1 editor {"name":"seen","by":[{},{"userId":"ben"}],"x":{},"note":"eve","big":12345678901234567890} {"os":"linux"}""",
            await mirror.ValueAsync(
                $"SELECT concat_ws(' ', task_id, session_id, tool, data, metadata) FROM {mirror.Events} WHERE task_id = 't1'"
            )
        );
        Assert.Equal(
            "39 30 1 0 TIMESTAMP WITH TIME ZONE DATE VARCHAR",
            await mirror.ValueAsync(
                $"""
                SELECT concat_ws(' ', count(DISTINCT event_id), count_if(length(data) > 400000), count_if(session_id = 's2'),
                    count(data ->> 'duration'), typeof(any_value(timestamp)), typeof(any_value(logged_date)),
                    typeof(any_value(user_id))) FROM {mirror.Events}
                """
            )
        );
        // Readers skip a row group whose minimum and maximum exclude the value, so those must be in Parquet's order.
        foreach (var user in users)
            Assert.Equal(
                "1",
                await mirror.ValueAsync($"SELECT count(*) FROM {mirror.Events} WHERE user_id = '{user}'")
            );
        Assert.Equal("0", await mirror.ValueAsync($"SELECT count(*) FROM '{mirror.Folder}/people.parquet'"));
        var lines = await PipelineUnderTest.Http.GetStringAsync(
            UrlOf(mirror, $"{days[1]}?format=ndjson"),
            Cancellation
        );
        Assert.Equal(33, lines.TrimEnd().Split('\n').Count(line => JsonNode.Parse(line)!["data"] is JsonObject));
    }

    [Fact]
    public async Task Expired_days_keep_their_files_even_if_the_database_forgets_that_they_expired()
    {
        await using var mirror = await StartAsync();
        await mirror.SendAsync(Event("ada", Frame), Event("eve", Frame), Event("ben", Frame), Event("cy", Frame));
        await mirror.AgeAsync("CASE user_id WHEN 'ben' THEN 1 WHEN 'cy' THEN 20 ELSE 60 END");
        var days = Written(await mirror.MirrorAsync());
        await mirror.Hosts.Processors.StopAsync(TimeSpan.FromMinutes(1));
        await mirror.Hosts.StartProcessorsAsync(
            ("Pipeline__Retention__Rows", "40d"),
            ("Pipeline__Retention__Interval", "1s")
        );
        await Until.DoneAsync(
            "a week has expired",
            () => mirror.Hosts.GetAsync("ops/mirror/days"),
            list => list["expired_before"] is not null
        );
        await mirror.Hosts.RunAsync("erasure", "start", "eve", "--wait", "--yes");
        Assert.Equal(
            HttpStatusCode.Gone,
            (await PipelineUnderTest.Http.GetAsync(UrlOf(mirror, days[0]), Cancellation)).StatusCode
        );

        // Nothing but the list notices a week that is dropped by hand.
        var monday = await mirror.Hosts.Database.ValueAsync<string>(
            $"SELECT to_char(date_trunc('week', date '{days[1]}'), 'YYYYMMDD')"
        );
        await mirror.Hosts.Database.RowsAsync($"DROP TABLE rev_1.events_{monday}", _ => 0);
        Assert.Contains("have expired", await mirror.Hosts.RunAsync("mirror", mirror.Folder), StringComparison.Ordinal);
        // This is what a late event does to a day that has expired.
        await mirror.SendAsync(Event("late", Frame));
        await mirror.AgeAsync($"current_date - date '{days[1]}'");
        Assert.Equal($"[\"{days[1]}\"]", (await mirror.MirrorAsync())["outdated"]!.ToJsonString());
        // A restore of an older backup has this effect.
        await mirror.Hosts.Database.RowsAsync("UPDATE control.retention SET rows_from = NULL", _ => 0);
        var report = await mirror.MirrorAsync();

        Assert.Equal((0, 3), (Written(report).Length, (int)report["unchanged"]!));
        Assert.Equal(
            "ada ben cy eve",
            await mirror.ValueAsync($"SELECT string_agg(user_id, ' ' ORDER BY user_id) FROM {mirror.Events}")
        );
    }

    [Fact]
    public async Task Foreign_folders_and_files_are_left_alone()
    {
        await using var mirror = await StartAsync();
        await mirror.SendAsync(Event("ada", Frame), Event("eve", Frame));
        await mirror.AgeAsync("1");
        var day = Written(await mirror.MirrorAsync()).Single();
        var (file, state) = ($"{mirror.Folder}/logged_date={day}/events.parquet", $"{mirror.Folder}/_mirror.json");
        Assert.True(
            OperatingSystem.IsWindows() || !File.GetUnixFileMode(mirror.Folder).HasFlag(UnixFileMode.OtherRead)
        );

        await AssertRejectedAsync(
            state,
            text => text.Replace("default", "acme", StringComparison.Ordinal),
            "the tenant acme"
        );
        await AssertRejectedAsync(
            state,
            text => text.Replace("installation\":\"", "installation\":\"x", StringComparison.Ordinal),
            "another installation"
        );
        await AssertRejectedAsync(
            file,
            text => text.Replace("default", "another", StringComparison.Ordinal),
            "the tenant another"
        );
        Assert.Equal(2, (await mirror.Hosts.TryRunAsync("mirror", "--jsno")).Code);
        Assert.Equal(2, (await mirror.Hosts.TryRunAsync("erasure", "start", "--yes", "--wiat")).Code);
        await mirror.Hosts.RunAsync("erasure", "start", "--yes", "--wait", "--", "--id");
        Assert.Contains(
            "as a folder",
            (await mirror.Hosts.TryRunAsync("mirror", file)).Output,
            StringComparison.Ordinal
        );
        await AssertRejectedAsync(state, _ => "{}", "didn't write it");
        await AssertRejectedAsync(file, _ => "PAR1 not Parquet PAR1", "didn't write it");
        await AssertRejectedAsync($"{mirror.Folder}/people.parquet", _ => "", "didn't write it");
        await using (File.Open($"{mirror.Folder}/_mirror.lock", FileMode.Open, FileAccess.Write, FileShare.None))
            Assert.Contains(
                "Another run",
                (await mirror.Hosts.TryRunAsync("mirror", mirror.Folder)).Output,
                StringComparison.Ordinal
            );
        foreach (
            var (path, status) in new[]
            {
                ("yesterday", 400),
                ($"{day}?format=csv", 400),
                ("9999-12-31", 404),
                ("0001-01-01", 404),
            }
        )
            Assert.Equal(
                status,
                (int)(await PipelineUnderTest.Http.GetAsync(UrlOf(mirror, path), Cancellation)).StatusCode
            );

        await mirror.Hosts.RunAsync("erasure", "start", "eve", "--wait", "--yes");
        await mirror.Hosts.Database.RowsAsync("UPDATE rev_1.events SET value = 'unreadable', packed = NULL", _ => 0);
        await mirror.MirrorAsync();
        Assert.Equal(
            "ada custom",
            await mirror.ValueAsync($"SELECT concat_ws(' ', user_id, event_type, data) FROM {mirror.Events}")
        );

        await File.WriteAllTextAsync($"{file}.mine", "notes", Cancellation);
        await mirror.SendAsync(Event("ben", Frame));
        await mirror.Hosts.Database.RowsAsync(
            "BEGIN; LOCK rev_1.offsets IN EXCLUSIVE MODE; DELETE FROM rev_1.events WHERE user_id = 'ada'; COMMIT",
            _ => 0
        );
        await mirror.MirrorAsync();
        Assert.Equal([$"{file}.mine"], Directory.GetFiles(Path.GetDirectoryName(file)!));

        async Task AssertRejectedAsync(string path, Func<string, string> change, string message)
        {
            var original = await File.ReadAllBytesAsync(path, Cancellation);
            var changed = Encoding.Latin1.GetBytes(change(Encoding.Latin1.GetString(original)));
            await File.WriteAllBytesAsync(path, changed, Cancellation);
            var (code, output) = await mirror.Hosts.TryRunAsync("mirror", mirror.Folder);
            Assert.Equal(1, code);
            Assert.Contains(message, output, StringComparison.Ordinal);
            Assert.Equal(changed, await File.ReadAllBytesAsync(path, Cancellation));
            await File.WriteAllBytesAsync(path, original, Cancellation);
        }
    }

    [Fact]
    public async Task A_run_follows_changes_during_it_and_gets_whole_days_of_its_own_tenant()
    {
        await using var mirror = await StartAsync();
        var (database, acme) = (
            mirror.Hosts.Database,
            new IngestHeader(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), "acme", "b", 0, null, null, null)
        );
        await mirror.SendAsync(Event("ada", Frame), Event("eve", Frame), Event("ben", Frame), Event("cy", Frame));
        await mirror.Hosts.Pipeline.Topic.PublishAsync([
            new(
                null,
                Encoding.UTF8.GetBytes(Event("spy", Frame)),
                0,
                new() { { Topics.IngestHeaderName, acme.Encode() } }
            ),
        ]);
        await mirror.SendAsync(Event("dan", Frame));
        await mirror.AgeAsync("CASE WHEN user_id IN ('ada', 'eve') THEN 20 ELSE 1 END");
        Assert.Equal(1, await database.ValueAsync<long>("SELECT count(*) FROM pipeline.events WHERE tenant = 'acme'"));
        var day = await database.ValueAsync<string>("SELECT max(day)::text FROM rev_1.logged_days");
        var (oldWeek, week) = (
            await database.ValueAsync<string>(
                "SELECT 'rev_1.events_' || to_char(min(monday), 'YYYYMMDD') FROM rev_1.weeks"
            ),
            await database.ValueAsync<string>(
                $"SELECT 'rev_1.events_' || to_char(date_trunc('week', date '{day}'), 'YYYYMMDD')"
            )
        );

        // The run has written the old day, and waits for the other one. Then the old day changes, as in an undo.
        await mirror.Hosts.Processors.StopAsync(TimeSpan.FromMinutes(1));
        var locked = await database.LockAsync(week);
        using var run = mirror.StartRun();
        await run.StandardError.ReadLineAsync(Cancellation);
        Assert.Contains("(2 of 2)", await run.StandardError.ReadLineAsync(Cancellation), StringComparison.Ordinal);
        await database.RowsAsync(
            $"BEGIN; LOCK rev_1.offsets IN EXCLUSIVE MODE; DELETE FROM {oldWeek} WHERE user_id = 'eve'; UPDATE control.tombstone_state SET version = version + 1; COMMIT",
            _ => 0
        );
        var downloads = Enumerable
            .Range(0, 5)
            .Select(_ => PipelineUnderTest.Http.GetAsync(UrlOf(mirror, day), Cancellation))
            .ToList();
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await await Task.WhenAny(downloads)).StatusCode);
        await locked.DisposeAsync();
        await Task.WhenAll(downloads);
        await run.WaitForExitAsync(Cancellation);

        Assert.Equal(0, run.ExitCode);
        var users = $"SELECT string_agg(user_id, ' ' ORDER BY user_id) FROM {mirror.Events}";
        Assert.Equal("ada ben cy dan", await mirror.ValueAsync(users));

        // A day that loses rows during its download has fewer than were counted.
        await database.RowsAsync(
            "UPDATE rev_1.logged_days SET events = events + 1, stamp = gen_random_uuid() WHERE day < current_date - 10",
            _ => 0
        );
        await mirror.Hosts.StartProcessorsAsync();
        await mirror.SendAsync(Event("fay", Frame));
        var (code, output) = await mirror.Hosts.TryRunAsync("mirror", mirror.Folder);
        Assert.True(code == 3, output);
        Assert.Equal("ada ben cy dan fay", await mirror.ValueAsync(users));
        var oldDay = await database.ValueAsync<string>("SELECT min(day)::text FROM rev_1.logged_days");
        await Assert.ThrowsAsync<HttpRequestException>(() =>
            PipelineUnderTest.Http.GetStringAsync(UrlOf(mirror, $"{oldDay}?format=ndjson"), Cancellation)
        );
    }

    static Uri UrlOf(MirroredPipeline mirror, string day) =>
        new(mirror.Hosts.Ingest.Url, $"api/v1/ops/mirror/days/{day}");
}
