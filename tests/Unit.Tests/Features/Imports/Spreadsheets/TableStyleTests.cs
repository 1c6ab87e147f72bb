using System.Globalization;
using System.Text;
using Pipeline.Helpers.Imports;
using static Pipeline.Helpers.Imports.TableUnderTest;

namespace Pipeline.Unit.Tests.Features.Imports.Spreadsheets;

public sealed class TableStyleTests
{
    [Fact]
    public async Task A_table_in_any_style_gives_the_same_events_as_the_plain_table()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var work = Work(random);
            var clean = await ImportAsync(Clean(work));
            Assert.Null(clean.Problem);
            Assert.Equal(work.Sum(w => w.Count), clean.Objects.Count());
            var style = new TableStyle(random);
            var table = style.Write(work);
            var result = await ImportAsync(table);
            Assert.True(
                Sorted(clean) == Sorted(result) && result.Session.Rejected == 0,
                $"seed {seed}: {style}\n{result.Text[..Math.Min(300, result.Text.Length)]}\n{string.Join('\n', result.Session.Rejections)}\n{Encoding.UTF8.GetString(table)}"
            );
        }
    }

    [Fact]
    public async Task A_damaged_table_is_imported_or_rejected_without_an_unexpected_exception()
    {
        var specialCharacters = "\",;\n\t'=:/-. 09eE{}[]"u8.ToArray();
        for (var seed = 0; seed < 800; seed++)
        {
            var random = new Random(seed);
            var table = new TableStyle(random).Write(Work(random));
            for (var i = random.Next(1, 20); i > 0; i--)
                table[random.Next(table.Length)] = random.Next(3) switch
                {
                    0 => (byte)random.Next(256),
                    1 => specialCharacters[random.Next(specialCharacters.Length)],
                    _ => table[random.Next(table.Length)],
                };
            try
            {
                await ImportAsync(table[..random.Next(1, table.Length + 1)]);
            }
            catch (Exception e)
            {
                Assert.Fail($"seed {seed}: {e}");
            }
        }
    }

    static string Sorted(Imported table) => string.Join('\n', table.Text.Split('\n').Order(StringComparer.Ordinal));

    static List<ListedWork> Work(Random random)
    {
        string Pick(params string[] from) => from[random.Next(from.Length)];
        var work = Enumerable
            .Range(0, random.Next(1, 12))
            .Select(_ => new ListedWork(
                Pick("ada", "Zoë Müller", "o'neill", "x,z", "\"Bob\"", "00123"),
                Pick("streets", "Parks|north;east", "12"),
                new DateTime(2026, 11, 20, 6, 0, 0).AddSeconds(random.Next(40 * 86_400)),
                Pick("box", "polygon"),
                random.Next(12) == 0 ? 1234 : random.Next(1, 9),
                random.Next(1, 1000) / 4.0
            ))
            .ToList();
        // This date determines the order of day and month for all rows.
        return [.. work, new("ada", "streets", new DateTime(2026, 12, 24, 9, 5, 7), "box", 2, 12.5)];
    }

    static string Clean(List<ListedWork> work) =>
        "user_id,project_id,timestamp,annotation_type,count,minutes\n"
        + string.Concat(
            work.Select(w =>
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"\"{w.User.Replace("\"", "\"\"")}\",{w.Project},{w.At:s}Z,{w.Type},{w.Count},{w.Minutes}\n"
                )
            )
        );
}
