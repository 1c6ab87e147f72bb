using Pipeline.Analysis.Labels.Scores;

namespace Pipeline.Analysis.Labels;

/// <summary>The input of the label algorithms. The votes refer to tasks, workers and answers by index.</summary>
/// <param name="Classes">The answers, if they are choices.</param>
/// <param name="RegionSets">The answers, if they are spans or boxes.</param>
/// <param name="NotCompared">The number of answer parts that were left out because they can't be compared.</param>
sealed record LabelSet(
    Votes Votes,
    IReadOnlyList<string> Tasks,
    IReadOnlyList<string> Workers,
    string[][] Classes,
    IReadOnlyList<RegionSet> RegionSets,
    long NotCompared
) : AnalysisInput
{
    const int NoAnswer = -1;

    /// <summary>Groups a request's labels by task, and keeps each worker's last label on each task.</summary>
    public static LabelSet FromInput(LabelsInput input, bool asRegions)
    {
        var choices = new ChoiceClasses();
        var regionSets = asRegions ? input.Answers.Select(answer => RegionSet.Create(answer.Regions)).ToList() : [];
        int[] answerNumbers = asRegions
            ? [.. regionSets.Select((set, number) => set.IsComparable ? number : NoAnswer)]
            : [.. input.Answers.Select(answer => choices.Add(answer.Choices))];
        var classes = asRegions ? [] : choices.Renumber(answerNumbers);

        var (workers, answers) = (new int[input.Rows.Length], new int[input.Rows.Length]);
        var (starts, tasks) = (new List<int>(input.Tasks.Count + 1), new List<string>(input.Tasks.Count));
        var (count, lastTask, notCompared) = (0, -1, 0L);
        var lastTaskOfWorker = Enumerable.Repeat(-1, input.Workers.Count).ToArray();
        foreach (var (task, worker, answer) in SortByTaskLatestFirst(input))
        {
            // An empty list of choices doesn't count as a label, so it doesn't replace an earlier one.
            if (lastTaskOfWorker[worker] == task || (!asRegions && answerNumbers[answer] == NoAnswer))
                continue;
            lastTaskOfWorker[worker] = task;
            notCompared += asRegions ? regionSets[answer].NotCompared : 0;
            if (answerNumbers[answer] == NoAnswer)
                continue;
            if (task != lastTask)
            {
                starts.Add(count);
                tasks.Add(input.Tasks[lastTask = task]);
            }
            (workers[count], answers[count]) = (worker, answerNumbers[answer]);
            count++;
        }
        Array.Resize(ref workers, count);
        Array.Resize(ref answers, count);
        var answerCount = asRegions ? regionSets.Count : classes.Length;
        var votes = new Votes([.. starts, count], workers, answers, input.Workers.Count, answerCount);
        return new(votes, tasks, input.Workers, classes, regionSets, notCompared);
    }

    /// <summary>Uses a counting sort.</summary>
    static LabelRow[] SortByTaskLatestFirst(LabelsInput input)
    {
        var (ends, sorted) = (new int[input.Tasks.Count], new LabelRow[input.Rows.Length]);
        foreach (var row in input.Rows.Span)
            ends[row.Task]++;
        for (var task = 1; task < ends.Length; task++)
            ends[task] += ends[task - 1];
        foreach (var row in input.Rows.Span)
            sorted[--ends[row.Task]] = row;
        return sorted;
    }
}
