using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.WebUtilities;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Cvat;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.LabelStudio;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Tests.Labels;
using Pipeline.Helpers.Imports;

namespace Pipeline.Features.Tests.Imports.Files;

/// <summary>Readers buffer 1 to 64 KB, so a small file can hide a bug at a buffer boundary.</summary>
public sealed class FileSizeTests
{
    static readonly string[] Header = ["worker", "task", "label", "timestamp", "seconds", "note"];

    static readonly string[] Words = ["cat", "dog", "猫", "Zürich", "🐈"];

    static readonly string[] NoteParts = [.. Words, " ", ", ", "\"", "\n", "\r\n", "\\", new string('x', 200)];

    [Theory]
    [InlineData("csv")]
    [InlineData("json lines")]
    [InlineData("json array")]
    [InlineData("xlsx")]
    [InlineData("csv", true)]
    [InlineData("json lines", true)]
    public async Task A_table_gives_the_same_result_at_any_size_and_buffer_size(
        string format,
        bool isLabelsOnly = false
    )
    {
        var random = CurrentTest.NewRandom();
        var query = QueryHelpers.ParseQuery($"default_project_id=p&labels_only={(isLabelsOnly ? "true" : "false")}");
        Assert.Null(new TableImporter().Configure(query, out var importer));
        foreach (var count in Sizes(random))
        {
            string[][] rows = [.. Enumerable.Range(0, count).Select(i => Row(random, i))];
            var file = Write(format, rows);
            foreach (var hasLabels in isLabelsOnly ? [true] : (bool[])[true, false])
            {
                var read = await ReadAtAnyBufferSizeAsync(importer, file, hasLabels, random, isText: format != "xlsx");

                Assert.Equal(
                    hasLabels ? string.Join("; ", rows.Select(r => $"{r[0]} {r[1]} label={r[2]}")) : "",
                    read.Text
                );
                Assert.Equal(
                    isLabelsOnly ? [] : rows.Select(r => $"{r[0]} {r[1]} {r[3]}"),
                    read.Work.Where(IsCreation).Select(e => $"{e.UserId} {e.TaskId} {e.At:s}")
                );
            }
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_Label_Studio_export_gives_the_same_result_at_any_size_and_buffer_size(bool hasLabels)
    {
        var random = CurrentTest.NewRandom();
        foreach (var count in Sizes(random))
        {
            var studio = new LabelStudioInMemory();
            studio.AddTasks(count);
            for (var task = 1; task <= count; task++)
                studio.Submit(task, random.Next(1, 5), random.Next(1, 90), "polygonlabels");
            var file = Encoding.UTF8.GetBytes(studio.Export());

            var read = await ReadAtAnyBufferSizeAsync(new LabelStudioImporter(), file, hasLabels, random);

            Assert.Equal(
                (count, hasLabels ? count : 0),
                (read.Work.Count(e => $"{e.Data["type"]}" == "submit"), read.Labels.Count)
            );
        }
    }

    [Theory]
    [InlineData("csv")]
    [InlineData("json lines")]
    [InlineData("json array")]
    public async Task CVAT_events_give_the_same_result_at_any_size_and_buffer_size(string format)
    {
        var random = CurrentTest.NewRandom();
        foreach (var count in Sizes(random))
        {
            var events = Enumerable.Range(1, count * 2).Select(i => CvatBody.Save(random.Next(1, 5), i)).ToArray();
            var text = format switch
            {
                "csv" => CvatBody.Export(",", events),
                "json lines" => CvatBody.Lines(events),
                _ => CvatBody.Array(events),
            };

            var read = await ReadAtAnyBufferSizeAsync(new CvatImporter(), Encoding.UTF8.GetBytes(text), false, random);

            Assert.Equal(events.Select(e => $"s:{e["user_id"]}"), read.Work.Where(IsCreation).Select(e => e.UserId));
        }
    }

    [Theory]
    [InlineData(100)]
    [InlineData(1_200_000)]
    public async Task Each_stream_of_a_file_has_its_own_position(int length)
    {
        var random = CurrentTest.NewRandom();
        var text = Encoding.UTF8.GetBytes(random.GetString("abc,é猫\n", length));
        foreach (var body in Encode(text, isText: true).Append(text))
        {
            await using var file = (await ImportFile.ReadAsync(new MemoryStream(body), 1 << 30, default)).File!;
            var readers = Enumerable.Range(0, 3).Select(_ => (From: file.Open(), To: new MemoryStream())).ToList();
            var buffer = new byte[20_000];
            for (var open = readers.ToList(); open.Count > 0; )
            {
                var reader = open[random.Next(open.Count)];
                var read = await reader.From.ReadAsync(
                    buffer.AsMemory(0, random.Next(1, Math.Min(length, buffer.Length)))
                );
                await reader.To.WriteAsync(buffer.AsMemory(0, read));
                if (read == 0 && open.Remove(reader))
                    await reader.From.DisposeAsync();
            }
            Assert.All(readers, reader => Assert.True(text.SequenceEqual(reader.To.ToArray())));
        }
    }

    /// <summary>
    /// Returns row counts. The last makes a file of any format larger than all of its readers' buffers.
    /// </summary>
    static int[] Sizes(Random random) => [random.Next(1, 4), random.Next(4, 60), random.Next(300, 400)];

    static bool IsCreation(ImportedEvent e) => $"{e.Data["type"]}" == "create";

    static string[] Row(Random random, int index) =>
        [
            $"w{index % 3}",
            $"t{index / 3}",
            Words[random.Next(Words.Length)],
            $"{new DateTime(2025, 11, 3, 9, 0, 1).AddMinutes(index):s}",
            $"{random.Next(1, 60)}",
            $"x{string.Concat(random.GetItems(NoteParts, random.Next(40)))}",
        ];

    static byte[] Write(string format, string[][] rows)
    {
        var objects = rows.Select(row => JsonSerializer.Serialize(Header.Zip(row).ToDictionary()));
        static string Quote(string cell) =>
            cell.Length > 0 && cell[0] == 'x' ? $"\"{cell.Replace("\"", "\"\"")}\"" : cell;
        return format switch
        {
            "xlsx" => TestWorkbook.Of([.. rows.Prepend(Header).Select(row => TestWorkbook.Row(row))]),
            "json lines" => Encoding.UTF8.GetBytes(string.Join('\n', objects)),
            "json array" => Encoding.UTF8.GetBytes($"[{string.Join(",\n", objects)}]"),
            _ => Encoding.UTF8.GetBytes(
                string.Concat(rows.Prepend(Header).Select(row => $"{string.Join(',', row.Select(Quote))}\r\n"))
            ),
        };
    }

    /// <returns>The file in other encodings, and compressed.</returns>
    static IEnumerable<byte[]> Encode(byte[] file, bool isText)
    {
        var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
            gzip.Write(file);
        yield return compressed.ToArray();
        if (isText)
            foreach (var encoding in (Encoding[])[Encoding.UTF8, Encoding.Unicode])
                yield return encoding.GetBytes($"\uFEFF{Encoding.UTF8.GetString(file)}");
    }

    /// <returns>The result with the default buffer, which other buffers and another encoding must match.</returns>
    static async Task<ReadLabels> ReadAtAnyBufferSizeAsync(
        IImporter importer,
        byte[] file,
        bool hasLabels,
        Random random,
        bool isText = true
    )
    {
        var expected = await LabelImportCalls.ReadAsync(importer, file, hasLabels);
        Assert.Null(expected.Problem);
        Assert.Empty(expected.Session.Rejections);
        foreach (var body in random.GetItems(Encode(file, isText).ToArray(), 1).Append(file))
        {
            var bufferBytes = random.Next(8, 16 << random.Next(13));
            Assert.Equal(
                Describe(expected),
                Describe(await LabelImportCalls.ReadAsync(importer, body, hasLabels, bufferBytes))
            );
        }
        return expected;

        static string[] Describe(ReadLabels read) =>
            [
                $"{read.Problem} {read.Session.Rejected} {string.Join(' ', read.Session.Warnings)}",
                .. read
                    .Work.Concat(read.Labels)
                    .Select(e => $"{e.SourceKey} {e.Location} {e.UserId} {e.Data.ToJsonString()}"),
                .. read.Work.Select(e => $"{e.At:o}"),
            ];
    }
}
