namespace Pipeline.DevTool.Tests;

public sealed class TeamTableTests
{
    static PersonTotals Person(int number, long objects) =>
        new($"sim-user-{number:0000}", true, objects, 20, 7200, 10_000, 2800);

    [Fact]
    public void The_table_has_one_row_per_person_and_a_total_row() =>
        Assert.Equal(
            [
                "simulated         objects  objects per    tasks    hours  idle time",
                "person               done  active hour     done   active          %",
                "sim-user-0001          50           25       20      2.0         28",
                "sim-user-0002         150           75       20      2.0         28",
                "total                 200           50       40      4.0         28",
            ],
            TeamTable.Format([Person(1, 50), Person(2, 150)])
        );

    [Fact]
    public void The_table_stays_short_and_narrow_with_many_people_and_large_numbers()
    {
        var lines = TeamTable.Format([.. Enumerable.Range(1, 1000).Select(i => Person(i, 1000 + i))]).ToList();
        Assert.Equal(10, lines.Count);
        Assert.All(lines, line => Assert.InRange(line.Length, 60, 80));
        Assert.Single(lines.Select(line => line.Length).Distinct());
        Assert.StartsWith("994 others", lines[^2], StringComparison.Ordinal);
    }

    [Fact]
    public void The_total_row_shows_a_dash_instead_of_a_rate_when_no_work_was_done() =>
        Assert.Contains(
            " -",
            TeamTable.Format([new PersonTotals("sim-user-0001", true, 0, 0, 0, 0, 0)]).Last(),
            StringComparison.Ordinal
        );
}
