namespace Pipeline.Analysis.Labels.Scores;

/// <summary>
/// The answers to one question, grouped by task. Tasks, workers and answers are numbered from 0. Every task has a vote,
/// and a worker has at most one for each task.
/// </summary>
/// <param name="Starts">The index of each task's first vote. An extra last element holds the total vote count.</param>
/// <param name="Answers">Each vote's answer. For choices, the class number. Classes are sorted by UTF-8 text.</param>
sealed record Votes(int[] Starts, int[] Workers, int[] Answers, int WorkerCount, int AnswerCount)
{
    public int TaskCount => Starts.Length - 1;

    public Range RangeOf(int task) => Starts[task]..Starts[task + 1];

    public int CountOf(int task) => Starts[task + 1] - Starts[task];
}
