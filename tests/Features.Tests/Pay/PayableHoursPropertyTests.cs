namespace Pipeline.Features.Tests.Pay;

/// <summary>Compares timesheets with a calculation from the rows and events that were sent.</summary>
[Slow]
public sealed class PayableHoursPropertyTests
{
    const int Day = 86_400,
        Days = 8,
        OutlierLimitSeconds = 60;

    /// <summary>The range includes a daylight saving change in Berlin, a Monday and the start of a month.</summary>
    static readonly DateTime Origin = new(2025, 10, 25, 0, 0, 0, DateTimeKind.Utc);

    static readonly string[] Users = ["ada", "bo", "tracked"],
        Projects = ["streets", "parks"];

    enum Kind
    {
        Tracked,
        Clocked,
        Dated,
    }

    /// <summary>Times are seconds since <see cref="Origin"/>.</summary>
    sealed record Work(Kind Kind, string User, string Project, int Begin, int End, int Objects);

    [Fact]
    public async Task Payable_hours_match_in_every_zone_and_after_an_erasure_and_a_replay()
    {
        var work = Generate(CurrentTest.NewRandom());
        await using var pipeline = await PayPipeline.StartAsync(OutlierLimitSeconds * 1000);
        string Rows(Kind kind, Func<Work, string> times) =>
            string.Concat(
                work.Where(w => w.Kind == kind).Select(w => $"\n{w.User},{w.Project},{w.Objects},{times(w)}")
            );
        await pipeline.ImportAsync(
            "Name,Project,Boxes,Date,Seconds" + Rows(Kind.Dated, w => $"{At(w.Begin):yyyy-MM-dd},{w.End - w.Begin}")
        );
        await pipeline.ImportAsync(
            "Name,Project,Boxes,Start,End" + Rows(Kind.Clocked, w => $"{At(w.Begin):s},{At(w.End):s}")
        );
        foreach (var batch in work.Where(w => w.Kind == Kind.Tracked).Chunk(500))
            await pipeline.TrackAsync(batch.Select(w => (w.User, w.Project, At(w.End), w.End - w.Begin)));
        await CompareAsync(pipeline, work);

        // No row spans 05:00.
        var (from, to) = ((2 * Day) + (5 * 3600), (4 * Day) + (5 * 3600));
        Assert.Equal(
            202,
            await pipeline.SendAsync(HttpMethod.Delete, $"events/events/ada?from={At(from):s}Z&to={At(to):s}Z")
        );
        await Until.DoneAsync(
            "the range is erased",
            () =>
                pipeline.Hosts.Database.ValueAsync<long>(
                    "SELECT count(*) FROM pipeline.events WHERE user_id = 'ada' AND occurred_at >= $1 AND occurred_at < $2",
                    At(from),
                    At(to)
                ),
            left => left == 0
        );
        work.RemoveAll(w => w.User == "ada" && w.End >= from && w.End < to);
        await CompareAsync(pipeline, work);

        Assert.InRange(await pipeline.SendAsync(HttpMethod.Post, "ops/replays?name=again"), 200, 202);
        var promoted = await Until.DoneAsync(
            "the replay is promoted",
            () => pipeline.SendAsync(HttpMethod.Post, "ops/replays/again/promotion"),
            status => status != 409
        );
        Assert.Equal(200, promoted);
        await CompareAsync(pipeline, work);
    }

    static DateTime At(int seconds) => Origin.AddSeconds(seconds);

    static List<Work> Generate(Random random)
    {
        List<Work> work = [];
        foreach (var user in Users)
            for (var midnight = 0; midnight < Days * Day; midnight += Day)
            {
                int Add(Kind kind, int begin, int seconds)
                {
                    if (kind == Kind.Tracked || user != "tracked")
                        work.Add(
                            new(
                                kind,
                                user,
                                Projects[random.Next(2)],
                                begin,
                                begin + seconds,
                                random.Next(3) * random.Next(20)
                            )
                        );
                    return begin + seconds;
                }
                var morning = midnight + (8 * 3600);
                Add(Kind.Dated, Add(Kind.Dated, morning, random.Next(1, 8 * 3600)), random.Next(1, 8 * 3600));
                var evening = midnight + (20 * 3600) + random.Next(3600);
                var pause = Add(Kind.Clocked, evening, random.Next(1, 3 * 3600));
                var end = Add(Kind.Clocked, pause + random.Next(-2000, 200), random.Next(1, 4 * 3600));
                foreach (var near in new[] { morning, evening, pause, end, midnight + Day })
                    for (var i = 0; i < 8; i++)
                        Add(Kind.Tracked, near + random.Next(-400, 400), random.Next(80));
            }
        // A person whose only event lies in the next month.
        work.Add(new(Kind.Clocked, "late", "streets", (7 * Day) - 600, (7 * Day) + 60, 0));
        return work;
    }

    static async Task CompareAsync(PayPipeline pipeline, List<Work> work)
    {
        (string Zone, string Bucket, string? Project)[] requests =
        [
            ("UTC", "day", null),
            ("Europe/Berlin", "day", "streets"),
            ("Asia/Kathmandu", "week", null),
            ("America/St_Johns", "month", "parks"),
        ];
        foreach (var (zone, bucket, project) in requests)
        {
            var query = $"from=2025-09-01&tz={zone}{(project is null ? "" : $"&project_id={project}")}";
            var paid = (
                from person in work.Where(w => project is null || w.Project == project).GroupBy(w => w.User)
                from minute in PaidMinutes([.. person])
                let date = TimeZoneInfo.ConvertTimeBySystemTimeZoneId(At(minute.Number * 60), zone).Date
                select (User: person.Key, Date: date, minute.Seconds)
            ).ToList();
            paid.AddRange(
                from w in work
                where w.Kind == Kind.Dated && (project is null || w.Project == project)
                select (w.User, At(w.Begin).Date, w.End - w.Begin)
            );
            DateTime Start(DateTime date) =>
                date.AddDays(
                    bucket switch
                    {
                        "day" => 0,
                        "week" => -(((int)date.DayOfWeek + 6) % 7),
                        _ => 1 - date.Day,
                    }
                );
            var rows = await pipeline.GetAsync($"stats/timesheet?{query}&to=2025-11-30&bucket={bucket}&format=json");
            Assert.Equal(
                paid.GroupBy(p => (p.User, Date: Start(p.Date)))
                    .Select(g => ($"{g.Key.User} {g.Key.Date:yyyy-MM-dd}", g.Sum(p => p.Seconds) / 3600.0))
                    .Order(),
                rows.AsArray()
                    .Select(r => ($"{r!["user_id"]} {r["date"]}", Hours: (double)r["payable_hours"]!))
                    .Where(r => r.Hours != 0)
                    .Order()
            );
            var summary = await pipeline.GetAsync($"stats/timesheet/summary?{query}&to=2025-10-31&rate=18");
            Assert.Equal(
                // Half a cent per second, rounded up.
                paid.Where(p => p.Date.Month == 10)
                    .GroupBy(p => p.User)
                    .Select(g => (g.Key, (g.Sum(p => p.Seconds) + 1) / 2 / 100m))
                    .Order(),
                summary["people"]!.AsArray().Select(p => ($"{p!["user_id"]}", (decimal)p["amount"]!)).Order()
            );
        }
    }

    static IEnumerable<(int Number, int Seconds)> PaidMinutes(List<Work> work)
    {
        HashSet<int> clocked = [];
        SortedSet<int> occupied = [];
        foreach (var (kind, _, _, begin, end, _) in work)
            if (kind == Kind.Clocked)
                clocked.UnionWith(Enumerable.Range(begin, end - begin));
            else if (kind == Kind.Tracked)
                for (var second = end - begin > OutlierLimitSeconds ? end : begin; second <= end; second++)
                    occupied.Add(second / 10);
        var bridged = occupied
            .Zip(occupied.Skip(1))
            .Where(p => p.Second - p.First <= 10)
            .SelectMany(p => Enumerable.Range(p.First, p.Second - p.First));
        clocked.UnionWith(occupied.Union(bridged).SelectMany(slot => Enumerable.Range(slot * 10, 10)));
        return clocked.CountBy(second => second / 60).Select(minute => (minute.Key, minute.Value));
    }
}
