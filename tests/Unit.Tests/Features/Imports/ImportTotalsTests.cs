using System.Text.Json.Nodes;
using Pipeline.Contracts.Events;
using Pipeline.Features.Imports;
using Pipeline.Helpers.Imports;

namespace Pipeline.Unit.Tests.Features.Imports;

public sealed class ImportTotalsTests
{
    [Theory]
    [InlineData("Boxes,Hours", "35,1.5", 1.5, 35, 0)]
    [InlineData("Boxes,Hours", "2,3", 3, 2, 0)]
    [InlineData("Boxes,Hours", "2,0.5", 0.5, 2, 0)]
    [InlineData("Task,Status,Hours", "a.png,approved,8", 8, 0, 1)]
    public async Task A_row_counts_its_time_once(string header, string cells, double hours, int objects, int tasks)
    {
        var result = await TableUnderTest.ImportAsync($"Name,Project,Date,{header}\nada,p,2026-12-01,{cells}");
        var total = Assert.Single(ImportReport.Of(result.Session, true).Totals);
        Assert.Equal(("ada", hours, objects, tasks), (total.UserId, total.Hours, total.Objects, total.Tasks));
    }

    [Fact]
    public void A_running_total_counts_by_its_increases_and_not_for_the_system_user()
    {
        ImportedEvent Edit(string user, double hours) =>
            new($"{hours}", EventType.Annotation, default, user, "p", new JsonObject { ["objectId"] = "1" })
            {
                TotalMs = hours * 3_600_000,
            };
        ImportedEvent[] events = [Edit("nobody", 1), Edit("ada", 3), Edit("bob", 2), Edit("bob", 3.5), Edit("ada", 4)];
        var totals = new ImportTotals("nobody");
        totals.Add(events);
        totals.MarkNew(events[3..]);
        Assert.Equal(
            [("ada", 2.5, 0.5), ("bob", 0.5, 0.5)],
            totals.ToList(_ => null, isChecked: true).Select(t => (t.UserId, t.Hours, t.New!.Value.Hours))
        );
    }

    [Fact]
    public async Task People_beyond_the_limit_are_combined_into_one_total()
    {
        var rows = Enumerable.Range(0, ImportTotals.PeopleMax + 30).Select(i => $"u{i},p,2026-12-01,1\n");
        var result = await TableUnderTest.ImportAsync("Name,Project,Date,Boxes\n" + string.Concat(rows));
        var totals = ImportReport.Of(result.Session, true).Totals;
        Assert.Equal((ImportTotals.PeopleMax + 1, null, 30), (totals.Count, totals[^1].UserId, totals[^1].Objects));
    }
}
