using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Contracts.Events;
using Pipeline.Contracts.Labels;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Helpers.Connectors;

namespace Pipeline.Features.Tests.Labels;

static class LabelImportCalls
{
    public static async Task<Team> TeamWithLabelsAsync(string source)
    {
        var team = await Team.CreateAsync();
        await team.OkAsync("PUT", $"label-sources/{source}");
        return team;
    }

    public static string LabelCounts(JsonNode report) =>
        Team.Fields(report["labels"], "accepted already_known rejected erased");

    public static string RecordingPath(string number, string file) =>
        Path.Combine(Directory.GetDirectories(LabelStudioServer.Recordings, $"{number}-*").Single(), file);

    public static string Recording(string number, string file) => File.ReadAllText(RecordingPath(number, file));

    public static Task<ReadLabels> ReadAsync(IImporter importer, string body) =>
        ReadAsync(importer, Encoding.UTF8.GetBytes(body));

    /// <summary>Runs an importer without any server.</summary>
    public static async Task<ReadLabels> ReadAsync(
        IImporter importer,
        byte[] body,
        bool hasLabels = true,
        int bufferBytes = 1024 * 1024
    )
    {
        List<ImportedEvent> events = [];
        var session = new ImportSession("default", "s", (_, chunk, _) =>
        {
            events.AddRange(chunk);
            return Task.CompletedTask;
        });
        if (hasLabels)
            session.TurnLabelsOn(null);
        var (file, problem) = await ImportFile.ReadAsync(
            new MemoryStream(body),
            100_000_000,
            default,
            null,
            bufferBytes
        );
        await using (file)
            problem ??= await ImportRunner.ReadAsync(importer, file!, session, default);
        return new(
            session,
            events.FindAll(e => e.Type == EventType.Label),
            events.FindAll(e => e.Type != EventType.Label),
            problem?.Code
        );
    }
}

sealed record ReadLabels(ImportSession Session, List<ImportedEvent> Labels, List<ImportedEvent> Work, string? Problem)
{
    public int WorkEvents => Work.Count;

    /// <summary>Lists the user, task, role and answers of each label.</summary>
    public string Text => Problem ?? string.Join("; ", Labels.Select(Describe));

    static string Describe(ImportedEvent e)
    {
        var label = LabelReader.Read(Encoding.UTF8.GetBytes(e.Data.ToJsonString()));
        var answers = label.Answers.Select(a =>
            $" {a.Question}={string.Join('|', a.Choices.Concat(a.Regions.Select(r => r.Class)))}{new string('?', a.NotCompared)}"
        );
        return $"{e.UserId} {label.TaskId}{(label.Role == LabelRole.Annotation ? "" : $" {label.Role}")}{string.Concat(answers)}";
    }
}
