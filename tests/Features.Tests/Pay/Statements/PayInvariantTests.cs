using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Imports.Uploads;
using static Pipeline.Features.Tests.Pay.Statements.PayCalls;

namespace Pipeline.Features.Tests.Pay.Statements;

[Slow]
public sealed class PayInvariantTests
{
    const int FirstMonth = 9,
        Rounds = 8,
        ExtraRounds = 4;

    static readonly string[] Users = ["ada", "bo", "cy", "di"],
        Projects = ["a", "b", "c"],
        Zones = ["Europe/Berlin", "Asia/Kathmandu", "America/New_York"],
        Units = ["hour", "hour", "hour", "hour", "annotation", "submission", "accepted_task", "review"],
        Days = ["09-15", "10-01", "10-26", "11-01", "12-01"];

    readonly Random _random = CurrentTest.NewRandom();
    readonly PayModel _model = new();
    readonly List<(DateTime Start, DateTime End, TimeZoneInfo Zone, JsonNode Statement)> _closed = [];
    readonly Queue<(string Task, PayModel.Work Submission)> _unreviewed = [];
    TimeZoneInfo _zone = TimeZoneInfo.FindSystemTimeZoneById(Zones[0]);
    Team _team = null!;

    int OpenMonth => FirstMonth + _closed.Count;

    bool HasClosedAdjustment =>
        _closed.Exists(month => month.Statement["lines"]!.AsArray().Any(line => line!["corrects_month"] is not null));

    [Fact]
    public async Task A_closed_month_and_its_adjustments_equal_what_todays_data_would_pay()
    {
        _team = await CreateTeamAsync();
        await SetRateAsync("", "", "09-15", "hour", 27.5m);
        // Some seeds reopen every month that has an adjustment. They get extra rounds, which only close months.
        for (var round = 0; round < Rounds || (round < Rounds + ExtraRounds && !HasClosedAdjustment); round++)
        {
            await TrackAsync();
            await ImportOrUndoAsync();
            await ChangeRatesAsync();
            await MergeOrUndoAsync();
            await _team.SetZoneAsync((_zone = TimeZoneInfo.FindSystemTimeZoneById(Pick(Zones))).Id);
            await (round % 4 == 0 ? _team.TasksCountedAsync() : _team.RolledUpAsync());
            await CompareAsync();
            var reopens = round is > 1 and < Rounds && _closed.Count > 1 && _random.Next(4) == 0;
            await (reopens ? ReopenAsync() : CloseAsync());
        }
        await CompareAsync();
        Assert.True(HasClosedAdjustment);
    }

    [Fact]
    public async Task Each_persons_hours_on_a_statement_add_up_to_their_payable_hours()
    {
        _team = await CreateTeamAsync();
        await SetRateAsync("", "", "10-01", Pick(Units.Except(["hour"])), 2);
        for (var round = 0; round < 3; round++)
        {
            await TrackAsync();
            await ImportOrUndoAsync();
            await ChangeRatesAsync();
            await MergeOrUndoAsync();
            await _team.TasksCountedAsync();
            for (var month = OpenMonth; month <= 12; month++)
                await CompareHoursAsync(await _team.StatementAsync(month));
            await CloseAsync();
            await CompareHoursAsync(await _team.StatementAsync(OpenMonth - 1));
        }
    }

    async Task CompareHoursAsync(JsonNode statement)
    {
        var timesheet = await _team.OkAsync(
            "GET",
            $"stats/timesheet/summary?from={statement["from"]}&to={statement["to"]}"
        );
        var payable =
            from person in timesheet["people"]!.AsArray()
            let seconds = Math.Round((decimal)person["payable_hours"]! * 3600, 3)
            where seconds > 0
            select $"{person["user_id"]} {seconds:0.###}";
        var lines = ((string[])["lines", "unpriced", "unpaid"]).SelectMany(list => statement[list]!.AsArray()).ToList();
        var listed =
            from line in lines
            where line["corrects_month"] is null && line["seconds"] is not null
            group (decimal)line["seconds"]! by $"{line["user_id"]}" into person
            select $"{person.Key} {person.Sum():0.###}";
        Assert.Equal(payable.Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
        Assert.All(lines, line => Assert.Equal(line!["rate"] is null, line["unpaid_reason"] is not null));
    }

    T Pick<T>(IEnumerable<T> items) => items.ElementAt(_random.Next(items.Count()));

    static DateTime Midnight(DateTime day, TimeZoneInfo zone) =>
        TimeZoneInfo.ConvertTimeToUtc(new DateTime(day.Ticks), zone);

    /// <summary>
    /// Work is clustered around the midnights at which months and rates start, so much of it overlaps.
    /// </summary>
    PayModel.Work NewWork(string kind, int seconds = 10)
    {
        var midnight = Midnight(At($"{Pick(Days)} 00:00"), TimeZoneInfo.FindSystemTimeZoneById(Pick(Zones)));
        return new(kind, Pick(Users), Pick(Projects), midnight.AddSeconds(_random.Next(-45, 30) * 10), seconds);
    }

    async Task TrackAsync()
    {
        List<object> events = [];
        // A merge needs ids that have work.
        foreach (var user in Enumerable.Repeat(Users, 8).SelectMany(users => users))
        {
            var stint = NewWork(PayModel.Tracked, _random.Next(1, 20) * 10) with { User = user };
            _model.Works.Add(stint);
            events.AddRange(Stint(stint.User, stint.Project, stint.At, stint.Seconds));
        }
        for (var i = 0; i < 8; i++)
        {
            var (box, submission, id) = (
                Count(NewWork("annotation")),
                Count(NewWork("submission")),
                $"{_model.Works.Count}"
            );
            events.Add(Box(box.User, box.Project, box.At, id));
            events.Add(Step(submission.User, submission.Project, submission.At, "submit", id));
            _unreviewed.Enqueue((id, submission));
        }
        for (var i = 0; i < 5; i++)
        {
            var ((task, submission), isAccepted) = (_unreviewed.Dequeue(), _random.Next(4) > 0);
            var review = Count(
                new("review", Pick(Users.Except([submission.User])), submission.Project, submission.At.AddMinutes(5))
            );
            events.Add(Step(review.User, review.Project, review.At, isAccepted ? "mark_valid" : "mark_invalid", task));
            if (isAccepted)
                _model.Works.Add(submission with { Kind = "accepted_task" });
        }
        await _team.TrackAsync(events);

        // The event of a counted item also occupies a slot.
        PayModel.Work Count(PayModel.Work work)
        {
            _model.Works.AddRange(work, work with { Kind = PayModel.Tracked });
            return work;
        }
    }

    async Task ImportOrUndoAsync()
    {
        if (_random.Next(4) == 0 && _model.Works.Find(work => work.Import is not null)?.Import is { } oldest)
        {
            await _team.UndoAsync(oldest);
            _model.Works.RemoveAll(work => work.Import == oldest);
        }
        var hasClock = _random.Next(2) == 0;
        var rows = Users
            .Select(user =>
                NewWork(hasClock ? PayModel.Clocked : PayModel.DateOnly, _random.Next(1, 4) * 180) with
                {
                    User = user,
                }
            )
            .Select(row => hasClock ? row : row with { At = At("10-01 08:00") })
            .ToList();
        var lines = rows.Select(row =>
            $"\nrow-{_model.Works.Count}-{row.User},{row.User},{row.Project},0,"
            + (hasClock ? $"{row.At:s},{row.At.AddSeconds(row.Seconds):s}" : $"2025-10-01,{row.Seconds / 3600m}")
        );
        // Without keep_both, a file is refused if it repeats the hours of an earlier one for other projects.
        var id = await _team.ImportAsync(
            $"id,user,project,objects,{(hasClock ? "start,end" : "date,hours")}{string.Concat(lines)}",
            "time_zone=UTC&id=id&keep_both=true"
        );
        // A row that is far from the other three is held as a stray date, until a lead counts it.
        var decision = await _team.OkAsync("POST", $"imports/{id}/uncounted/count");
        CurrentTest.Log($"counted {decision["counted"]} held rows");
        _model.Works.AddRange(rows.Select(row => row with { Import = id }));
    }

    async Task ChangeRatesAsync()
    {
        for (var i = 0; i < 3; i++)
            await SetRateAsync(
                Pick([.. Users, "", ""]),
                Pick([.. Projects, ""]),
                Pick(Days),
                Pick(Units),
                Pick<decimal?>([null, 0, 0.125m, 18, 21, 27.5m, 100])
            );
        var removed = Pick(_model.Rates.Keys);
        if (removed is ("", "", _))
            return;
        await _team.ChangeAsync(
            "DELETE",
            $"pay/rates?start_date={removed.From:yyyy-MM-dd}&{Level(removed.User, removed.Project)}"
        );
        _model.Rates.Remove(removed);
    }

    static string Level(string user, string project) =>
        $"confirm=true{(user is "" ? "" : $"&user_id={user}")}{(project is "" ? "" : $"&project_id={project}")}";

    Task SetRateAsync(string user, string project, string day, string unit, decimal? amount)
    {
        _model.Rates[(_model.PersonOf(user), project, At($"{day} 00:00"))] = (unit, amount);
        return _team.SetRateAsync(amount, Level(_model.PersonOf(user), project), day, unit);
    }

    async Task MergeOrUndoAsync()
    {
        var (user, into) = (Pick(Users), _model.PersonOf(Pick(Users)));
        if (_model.Merges.Remove(user))
            await _team.ChangeAsync("DELETE", $"team/merges/{user}");
        else if (user != into)
            await _team.MergeAsync(user, _model.Merges[user] = into);
    }

    (DateTime Start, DateTime End, TimeZoneInfo Zone, JsonNode Statement) Open(JsonNode statement)
    {
        var first = new DateTime(2024, 12, 1).AddMonths(OpenMonth);
        return (
            _closed is [.., var last] ? last.End : Midnight(first, _zone),
            Midnight(first.AddMonths(1), _zone),
            _zone,
            statement
        );
    }

    async Task CloseAsync()
    {
        var closed = await _team.CloseAsync(OpenMonth);
        // The response has the warnings of the open month, and the closed statement must have none.
        closed["unmatched_rates"]!.AsArray().Clear();
        _closed.Add(Open(closed));
    }

    Task ReopenAsync()
    {
        _closed.RemoveAt(_closed.Count - 1);
        return _team.ChangeAsync("POST", $"pay/months/{Month(OpenMonth)}/reopen");
    }

    async Task CompareAsync()
    {
        foreach (var (i, closed) in _closed.Index())
            Assert.Equal($"{closed.Statement}", $"{await _team.StatementAsync(FirstMonth + i)}");
        var months = _closed.Append(Open(await _team.StatementAsync(OpenMonth))).ToList();
        foreach (var (start, end, zone, statement) in months)
        {
            var paid =
                from month in months
                from line in month.Statement["lines"]!.AsArray()
                where $"{line["corrects_month"] ?? month.Statement["month"]}" == $"{statement["month"]}"
                group line by $"{_model.PersonOf($"{line["user_id"]}")} {Team.Fields(line, "project_id unit rate")}" into same
                let quantity = same.Sum(line => (decimal)(line["seconds"] ?? line["quantity"])!)
                let amount = same.Sum(line => (decimal)line["amount"]!)
                where quantity != 0 || amount != 0
                select $"{same.Key}: {quantity:0.###} {amount:0.##}";
            Assert.Equal(
                _model.Due(start, end, zone).Order(StringComparer.Ordinal),
                paid.Order(StringComparer.Ordinal)
            );
            Assert.Equal(
                (decimal)statement["total"]!,
                statement["lines"]!.AsArray().Sum(line => (decimal)line!["amount"]!)
            );
        }
    }
}
