using System.Diagnostics;
using System.Text.Json.Nodes;
using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.Benchmarks.Postgres;

/// <summary>
/// The time to close a month of 300 people, and the time that it adds to later closings while it is unchanged. Everyone
/// has their own rate from one of 28 days on, and all units are in use.
/// </summary>
static class ClosingBenchmark
{
    const int People = 300,
        Rounds = 5;

    static readonly string[] Units = ["hour", "hour", "accepted_task", "submission", "annotation", "review"];

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        var november = new SimulationOptions
        {
            Users = People,
            Days = quick ? 3 : 30,
            Until = new DateTimeOffset(2025, 12, 1, 0, 0, 0, TimeSpan.Zero),
        };
        var backlog = await Backlog.OfTeamAsync(servers, november, int.MaxValue);
        report.Figure("stored events", backlog.Count, "");
        await using var database = await BenchDatabase.CreateAsync(servers);
        await AnswersBenchmark.StoreAsync(servers, backlog, database);
        await using (var ingest = AnswersBenchmark.StartIngest(servers, backlog, database))
        {
            using var http = new HttpClient { BaseAddress = new Uri(await ingest.ListeningAsync(), "api/v1/") };
            await SetRatesAsync(http);
            await MeasureAsync(http, report, "tracked work");
            await using (ProcessorRun.Start(servers, backlog, database))
                await ImportSheetAsync(http);
            await AnswersBenchmark.RollUpAsync(servers, backlog, database);
            await MeasureAsync(http, report, "with a sheet");
        }
        await servers.DropTopicAsync(backlog.Topic);
    }

    static async Task SetRatesAsync(HttpClient http)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!(await http.PutAsJsonAsync("pay/currency", new { currency = "EUR" })).IsSuccessStatusCode)
            await Task.Delay(500, timeout.Token);
        const string calendar = """{"time_zone": "Europe/Berlin", "working_weekdays": null, "special_days": []}""";
        await ReadAsync(http.PutAsJsonAsync("team/calendar", JsonNode.Parse(calendar)));
        await ReadAsync(http.PutAsJsonAsync("pay/rates?start_date=2025-01-01", new { amount = 20 }));
        for (var i = 0; i < People; i++)
            await ReadAsync(
                http.PutAsJsonAsync(
                    $"pay/rates?user_id={SimulatedYear.UserId(i)}&start_date=2025-11-{1 + (i % 28):00}",
                    new { amount = 1 + (i / 10m), unit = Units[i % Units.Length] }
                )
            );
    }

    /// <summary>Projects with stated hours can't be read from the daily rollups.</summary>
    static async Task ImportSheetAsync(HttpClient http)
    {
        for (var day = 1; day <= 21; day++)
        {
            var rows = Enumerable
                .Range(0, People)
                .Select(i => $"\n{SimulatedYear.UserId(i)},sheet,2025-11-{day:00},7.5,40");
            await ReadAsync(
                http.PostAsync(
                    "sources/table",
                    new StringContent($"user,project,date,hours,objects{string.Concat(rows)}")
                )
            );
        }
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        while (
            !(bool)
                (await ReadAsync(http.GetAsync("stats/timesheet/summary?from=2025-11-30&to=2025-11-30")))![
                    "is_complete"
                ]!
        )
            await Task.Delay(2000, timeout.Token);
    }

    static async Task MeasureAsync(HttpClient http, Report report, string name)
    {
        (string Month, List<double> Seconds)[] closings = [("2025-11", []), ("2025-12", [])];
        for (var round = 0; round < Rounds; round++)
        {
            foreach (var (month, seconds) in closings)
            {
                var clock = Stopwatch.StartNew();
                var statement = await ReadAsync(http.PostAsync($"pay/months/{month}/close?confirm=true", null));
                seconds.Add(clock.Elapsed.TotalSeconds);
                if (round == 0)
                    report.Line(
                        $"  {month}: {statement!["people"]!.AsArray().Count} people, {statement["lines"]!.AsArray().Count} lines"
                    );
            }
            foreach (var (month, _) in closings.Reverse())
                await ReadAsync(http.PostAsync($"pay/months/{month}/reopen", null));
        }
        foreach (var (month, seconds) in closings)
            report.Figure(
                $"{name}: close {month}",
                Report.Median(seconds) * 1000,
                "ms",
                $"{seconds.Min():N2} to {seconds.Max():N2} s"
            );
    }

    static async Task<JsonNode?> ReadAsync(Task<HttpResponseMessage> request)
    {
        using var response = await request;
        var body = await response.Content.ReadAsStringAsync();
        if (!response.IsSuccessStatusCode)
            throw new InvalidOperationException($"The request failed: {body}");
        return body is "" ? null : JsonNode.Parse(body);
    }
}
