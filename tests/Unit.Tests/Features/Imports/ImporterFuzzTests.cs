using System.Text;
using Pipeline.Contracts.Events;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Cvat;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.LabelStudio;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Helpers.Imports;
using Pipeline.Hosting.Http;
using Pipeline.Ingest.Events;

namespace Pipeline.Unit.Tests.Features.Imports;

/// <summary>
/// Any file is either imported or rejected, and the imported events always form a batch that Ingest can parse.
/// </summary>
public sealed class ImporterFuzzTests
{
    static readonly string[] Tables =
    [
        "id,user,project,finished at,type,duration\n7,ada,streets,2026-12-01 14:05,scene,90 min\n",
        "\uFEFFsep=;\r\nEmployee;Project;Date;Hours;Status\r\nada;\"streets; north\";01.12.2026;7,5;approved\r\n",
        "Task\tAnnotator\tProject\tStatus\tDate\tReviewer\n2\tada\tstreets\tapproved\t2026-12-01 23:59:59\teve\n",
        """[{"user":"ada","project":"p","date":"2026-12-01","regions":[{"x":1}]}]""",
        """
            {"user":"ada","project":"p","date":"2026-12-01","count":3}
            {"user":"ben","project":"p","date":"2026-12-02","count":"2"}
            """,
    ];

    [Fact]
    public Task Every_event_from_a_table_is_valid() =>
        Fuzz.StreamAsync(
            [.. Tables.Select(Encoding.UTF8.GetBytes), Encoding.Unicode.GetBytes("\uFEFF" + Tables[0])],
            async table =>
            {
                try
                {
                    var result = await TableUnderTest.ImportAsync(table);
                    Assert.All(Read("table", result.Events), fault => Assert.Equal(EventFault.None, fault));
                    return result.Events.Count > 0;
                }
                catch (InvalidDataException)
                {
                    return false;
                }
            },
            inputs: 100
        );

    [Fact]
    public Task CVAT_events_are_imported_or_rejected() =>
        ReadAsync(
            new CvatImporter(),
            CvatBody.Lines(
                CvatBody.Objects("create:shapes", "rectangle", 1, 2),
                CvatBody.Event("draw:object").With("duration", 1500),
                CvatBody.Event("load:job").With("user_id", null)
            ),
            CvatBody.Array(CvatBody.Objects("update:tracks", "polygon", 5), CvatBody.Event("change:frame")),
            CvatBody.Export(
                ";",
                CvatBody.Objects("delete:tags", "tag", 7),
                CvatBody.Event("save:job", "client").With("duration", 20)
            )
        );

    [Fact]
    public Task Label_Studio_webhooks_and_exports_are_imported_or_rejected()
    {
        var studio = new LabelStudioInMemory();
        string[] webhooks =
        [
            studio.AddTasks(2),
            studio.Submit(1, 5, 12.5, "rectanglelabels", "choices"),
            studio.Skip(2, 6, 3),
            studio.Update(100, 6, 4.25),
        ];
        return ReadAsync(new LabelStudioImporter(), [.. webhooks, studio.Export(allTasks: true), studio.Delete(100)]);
    }

    [Fact]
    public Task Flat_Label_Studio_exports_are_imported_or_rejected() =>
        ReadAsync(
            new LabelStudioImporter("7"),
            "annotation_id,annotator,created_at,id,lead_time,text\n9,5,2026-12-01T10:00:00.5Z,4,10.5,\"a,b\"\n",
            """[{"id":4,"annotator":5,"annotation_id":9,"created_at":"2026-12-01T10:00:00.5Z","lead_time":10.5}]"""
        );

    static Task ReadAsync(IImporter importer, params string[] valid) =>
        Fuzz.StreamAsync(valid.Select(Encoding.UTF8.GetBytes), async body =>
        {
            var events = new List<ImportedEvent>();
            var session = new ImportSession("default", "tool", (_, chunk, _) =>
            {
                events.AddRange(chunk);
                return Task.CompletedTask;
            });
            var (file, _) = await ImportFile.ReadAsync(new MemoryStream(body), 100_000_000, default);
            if (file is null)
                return false;
            await using var ownedFile = file;
            try
            {
                var problem = await importer.ReadAsync(file, session, default);
                await session.FlushAsync(default);
                Assert.Equal(events.Count, Read("tool", events).Count);
                return problem is null && events.Count > 0;
            }
            catch (InvalidDataException)
            {
                // ImportRunner turns this into a 400 response.
                return false;
            }
        });

    /// <returns>The result of validating each event.</returns>
    static List<EventFault> Read(string source, IReadOnlyList<ImportedEvent> events)
    {
        var faults = new List<EventFault>();
        foreach (var chunk in events.Chunk(ImportSession.ChunkEventsMax))
        {
            using var body = new RequestBody(new InFlightBytes(1 << 28), 1 << 28);
            using var batch = new EventBatch(body);
            Assert.Null(body.Fill(ImportBatchWriter.Write(source, chunk).Span));
            Assert.Null(BatchReader.Read(batch));
            for (var i = 0; i < batch.Count; i++)
                faults.Add(batch[i].Fault);
        }
        return faults;
    }
}
