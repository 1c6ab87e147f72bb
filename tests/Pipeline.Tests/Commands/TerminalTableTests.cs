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
    public void A_table_that_is_too_wide_only_names_its_empty_columns(int width) =>
        Assert.Equal(
            ["name state error", "longer-durations running [red]stalled[/]", "first live", "Empty: replaced"],
            Render(Headings, Rows, width)
        );

    [Fact]
    public void A_table_that_is_still_too_wide_has_one_value_per_line() =>
        Assert.Equal(
            [
                "name longer-durations",
                "state running",
                "error [red]stalled[/]",
                "name first",
                "state live",
                "error",
                "Empty: replaced",
            ],
            Render(Headings, Rows, width: 47)
        );

    [Fact]
    public void A_table_without_rows_says_so() => Assert.Equal(["None."], Render(Headings, [], width: 80));

    [Fact]
    public void Ids_and_short_words_stay_in_one_piece_at_every_width()
    {
        string[] row =
        [
            Guid.Empty.ToString(),
            "efficiency.events",
            "the event has no time that can be read in only one way",
            "7",
        ];
        for (var width = 10; width < 140; width++)
            Assert.Superset(
                row.SelectMany(cell => cell.Split(' ')).ToHashSet(),
                Render(["id", "topic", "reason", "n"], [row], width).SelectMany(line => line.Split(' ')).ToHashSet()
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
        TerminalTable.Write(console, headings, rows);
        return
        [
            .. text.ToString()
                .Split('\n')
                .Where(line => line.Any(char.IsLetterOrDigit))
                .Select(line => string.Join(' ', line.Split([' ', '|', '\r'], StringSplitOptions.RemoveEmptyEntries))),
        ];
    }
}
