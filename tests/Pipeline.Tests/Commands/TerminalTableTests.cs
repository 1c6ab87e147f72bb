using Pipeline.Cli;
using Spectre.Console;

namespace Pipeline.Pipeline.Tests.Commands;

public sealed class TerminalTableTests
{
    static readonly string[] Headings = ["name", "state", "replaced", "error"];

    static readonly string[][] Rows =
    [
        ["longer-durations", "running", "", "[red]stalled[/]"],
        ["first", "live", "", ""],
    ];

    [Fact]
    public void A_table_that_fits_has_every_column() =>
        Assert.Equal(
            ["name state replaced error", "longer-durations running [red]stalled[/]", "first live"],
            Render(Headings, Rows, width: 59)
        );

    [Theory]
    [InlineData(58)]
    [InlineData(48)]
    public void A_table_that_is_too_wide_loses_its_empty_columns(int width) =>
        Assert.Equal(
            ["name state error", "longer-durations running [red]stalled[/]", "first live"],
            Render(Headings, Rows, width)
        );

    [Fact]
    public void A_table_that_is_still_too_wide_has_one_value_per_line() =>
        Assert.Equal(
            ["name longer-durations", "state running", "error [red]stalled[/]", "name first", "state live"],
            Render(Headings, Rows, width: 47)
        );

    [Fact]
    public void Headings_that_do_not_fit_are_left_out_if_there_are_no_rows()
    {
        Assert.Equal(["name state replaced error"], Render(Headings, [], width: 80));
        Assert.Equal(["No rows."], Render(Headings, [], width: 20));
    }

    [Fact]
    public void An_id_stays_in_one_piece()
    {
        var id = Guid.NewGuid().ToString();
        for (var width = 50; width < 100; width++)
            Assert.Contains(
                Render(
                    ["id", "reason"],
                    [
                        [id, "the event has no unambiguously formatted timestamp"],
                    ],
                    width
                ),
                line => line.Contains(id, StringComparison.Ordinal)
            );
    }

    /// <returns>The lines that have text, with single spaces.</returns>
    static string[] Render(string[] headings, string[][] rows, int width)
    {
        using var text = new StringWriter();
        var console = AnsiConsole.Create(
            new AnsiConsoleSettings
            {
                Ansi = AnsiSupport.No,
                Enrichment = new ProfileEnrichment { UseDefaultEnrichers = false },
                Out = new AnsiConsoleOutput(text),
            }
        );
        console.Profile.Width = width;
        console.Write(TerminalTable.Arrange(headings, rows, width));
        return
        [
            .. text.ToString()
                .Split('\n')
                .Where(line => line.Any(char.IsLetter))
                .Select(line => string.Join(' ', line.Split([' ', '|', '\r'], StringSplitOptions.RemoveEmptyEntries))),
        ];
    }
}
