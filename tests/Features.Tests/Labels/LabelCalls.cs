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

    /// <summary>Creates a label event at the given number of minutes after 2025-11-03 09:00.</summary>
    public static object By(this Label label, string user, int minute = 0, string project = "p") =>
        PayCalls.Event(user, project, PayCalls.At("11-03T09:00").AddMinutes(minute), "label", label.ToJson());

    /// <summary>
    /// Runs the job directly instead of waiting for its schedule. It retries, because another test's erasure can
    /// invalidate a run.
    /// </summary>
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
