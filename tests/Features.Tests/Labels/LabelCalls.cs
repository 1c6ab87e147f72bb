using System.Text.Json.Nodes;
using Pipeline.Contracts.Labels;
using Pipeline.Features.Labels.Scoring;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;

namespace Pipeline.Features.Tests.Labels;

static class LabelCalls
{
    public static Label Choice(object task, params string[] choices) =>
        new($"{task}", [new("q", AnswerKind.Choices) { Choices = choices }]);

    /// <summary>The event of a label, some minutes after 2025-11-03 09:00.</summary>
    public static object By(this Label label, string user, int minute = 0, string project = "p") =>
        PayCalls.Event(user, project, PayCalls.At("11-03T09:00").AddMinutes(minute), "label", label.ToJson());

    /// <summary>Runs the job itself instead of waiting for its schedule. Other tests' erasures can outdate a run.</summary>
    public static Task<JsonNode> AgreementAsync(this Team team, string project = "p") =>
        Until.DoneAsync(
            "the labels are analyzed",
            async () =>
            {
                await using var session = await team.Stores.Database.OpenAsync();
                await LabelAnalysisJob.RunAsync(session, team.Tenant, project, CancellationToken.None);
                return await team.OkAsync("GET", $"stats/projects/{Uri.EscapeDataString(project)}/agreement");
            },
            result => (bool)result["is_current"]!
        );

    public static async Task<JsonNode> OnlyQuestionAsync(this Team team, string project = "p") =>
        Assert.Single((await team.AgreementAsync(project))["questions"]!.AsArray())!;
}
