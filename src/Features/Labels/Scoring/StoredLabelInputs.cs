using System.Data;
using Pipeline.Analysis;
using Pipeline.Analysis.Labels;
using Pipeline.Contracts.Analysis;
using Pipeline.Contracts.Labels;
using Pipeline.Features.Labels.Agreement;
using Pipeline.Features.People.Team;
using Pipeline.Hosting.Resilience;

namespace Pipeline.Features.Labels.Scoring;

/// <summary>Reads the votes on one question of a stored project, as the input of an algorithm.</summary>
sealed class StoredLabelInputs(NpgsqlDataSource database, StoredReadFaults faults) : IStoredLabels
{
    /// <summary>Each read holds a database connection, and keeps a whole project in memory.</summary>
    const int MaxConcurrentReads = 2;

    const int QuestionsShownMax = 20;

    readonly ConcurrencyLimiter _readLimiter = new(MaxConcurrentReads);

    public async Task<StoredInput> ReadAsync(
        string tenant,
        string algorithm,
        ProjectLabelsInput input,
        CancellationToken cancellationToken
    )
    {
        using var permit = await _readLimiter.AcquireAsync(exclusive: false, cancellationToken);
        try
        {
            var (project, people, isLinked) = await ReadProjectAsync(tenant, input.ProjectId, cancellationToken);
            var (name, kind) = SelectQuestion(project, algorithm, input);
            var question = new QuestionBuilder(project, name, kind).Build();
            var labels = new LabelSet(
                question.Votes,
                Array.ConvertAll(question.Tasks, task => KeyOf(project.Tasks[task], isLinked)),
                [.. project.Authors.Select(author => people.PersonOf(author.UserId))],
                question.Classes,
                question.RegionSets,
                question.LeftOut.Counts.Where(IsUnsupported).Sum(count => count.Count)
            );
            // The erasure of any of a person's ids must find the result.
            return new(labels, new AnalysedEvents(null, [.. labels.Workers.SelectMany(people.IdsOf)], null));
        }
        catch (TooManyLabelsException e)
        {
            throw Fault(AnalysisFaultCode.TooLarge, e.Message);
        }
        catch (Exception e) when (e is NpgsqlException || PostgresFaults.Classify(e) == StoreFault.Transient)
        {
            throw new AnalysisException(await faults.ReportAsync(e, "labels", LabelsInput.Path, cancellationToken));
        }
    }

    async Task<(ProjectLabels, PersonMap, bool IsLinked)> ReadProjectAsync(
        string tenant,
        string projectId,
        CancellationToken cancellationToken
    )
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var snapshot = await session.BeginTransactionAsync(
            IsolationLevel.RepeatableRead,
            cancellationToken
        );
        var group = await LabelGroup.ReadAsync(session, tenant, IdText.Normal(projectId), cancellationToken);
        var people = await MergeReader.ReadAsync(session, tenant, cancellationToken);
        return (
            await ProjectLabelReader.ReadAsync(session, group, cancellationToken),
            people,
            group.ProjectIds.Length > 1
        );
    }

    static (string Name, AnswerKind Kind) SelectQuestion(
        ProjectLabels project,
        string algorithm,
        ProjectLabelsInput input
    )
    {
        var all = QuestionBuilder.List(project);
        if (all.Count == 0)
            throw Fault(
                AnalysisFaultCode.InvalidInput,
                $"No labels are stored for project {NearNames.Shown(input.ProjectId)}. GET stats/agreement lists the projects that have labels.",
                "/project_id"
            );
        var matching = all.FindAll(q =>
            LabelAlgorithms.Accepts(algorithm, q.Kind) && q.Name == (input.Question ?? q.Name)
        );
        if (matching is [var only])
            return only;
        var shown = all.Take(QuestionsShownMax).Select(q => $"{NearNames.Shown(q.Name)} ({q.Kind.Name()})");
        throw Fault(
            AnalysisFaultCode.InvalidInput,
            $"For {algorithm}, question must name a question with {LabelAlgorithms.AcceptedKinds(algorithm)}. "
                + $"The project has {string.Join(", ", shown)}{(all.Count > QuestionsShownMax ? " and more" : "")}.",
            "/question"
        );
    }

    static bool IsUnsupported(NotComparedCount count) =>
        count.Reason == NotComparedReason.Unsupported.Code || count.Reason == NotComparedReason.OtherKind.Code;

    /// <summary>Linked projects can use the same id for different tasks.</summary>
    static string KeyOf(LabeledTask task, bool isLinked) =>
        isLinked ? $"{Escape(task.ProjectId)}/{task.TaskId}" : task.TaskId;

    static string Escape(string projectId) =>
        projectId.Replace("%", "%25", StringComparison.Ordinal).Replace("/", "%2F", StringComparison.Ordinal);

    static AnalysisException Fault(AnalysisFaultCode code, string message, string field = "") =>
        new(new AnalysisFault(code, message, LabelsInput.Path + field));
}
