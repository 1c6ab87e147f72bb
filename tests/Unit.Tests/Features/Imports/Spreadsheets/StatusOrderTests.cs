using Pipeline.Contracts.Events;
using Pipeline.Features.Imports;
using Pipeline.Helpers.Imports;
using Pipeline.Metrics;
using Pipeline.Sinks.Postgres.AnnotationTasks;

namespace Pipeline.Unit.Tests.Features.Imports.Spreadsheets;

/// <summary>A row keeps its date when its status changes, and the table is imported again.</summary>
public sealed class StatusOrderTests
{
    [Theory]
    [InlineData("Submitted,Deleted", "Deleted")]
    [InlineData("Approved,Deleted", "Deleted")]
    [InlineData("Submitted,Reopened", "ToDo")]
    [InlineData("Rejected,Reopened", "ToDo")]
    [InlineData("Submitted,Reopened,Approved", "Accepted")]
    [InlineData("Rejected,Resubmitted", "Submitted")]
    [InlineData("Rejected,Resubmitted,Approved", "Accepted")]
    public async Task The_later_status_of_the_workflow_decides_the_state(string statuses, string state)
    {
        var events = new List<ImportedEvent>();
        foreach (var status in statuses.Split(','))
            events.AddRange(
                (await TableUnderTest.ImportAsync($"user,project,task,date,status\nada,p,1,2026-12-01,{status}")).Events
            );
        var task = new TaskGenerations(events.DistinctBy(e => e.SourceKey).Select(StepOf), []);
        Assert.Equal(Enum.Parse<TaskPhase>(state), Assert.Single(task.Histories).Transitions[^1].State);
    }

    static TaskStep StepOf(ImportedEvent e) =>
        new(
            e.At.UtcDateTime.ToUnixUs(),
            Guid.Empty,
            Enum.Parse<TaskAction>(EventWords.Task.Find($"{e.Data["type"]}")!.Replace("_", ""), ignoreCase: true),
            TaskPerson.Create(e.UserId, null),
            null,
            ""
        );
}
