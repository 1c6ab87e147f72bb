using System.Text.Json;

namespace Pipeline.Benchmarks.Labels;

/// <summary>Labels of workers who know the answer on 30% to 90% of their tasks, and otherwise guess.</summary>
/// <param name="Rows">Each is a task, a worker and a class.</param>
/// <param name="Truth">The class of each task.</param>
sealed record GeneratedLabels(int[][] Rows, int[] Truth)
{
    /// <param name="votes">The range of a task's number of labels.</param>
    public static GeneratedLabels Of(Random random, int labels, int workers, int classes, (int Min, int Max) votes)
    {
        var (rows, truth) = (new List<int[]>(labels), new List<int>());
        for (var task = 0; rows.Count < labels; task++)
        {
            truth.Add(random.Next(classes));
            var count = Math.Min(random.Next(votes.Min, votes.Max + 1), labels - rows.Count);
            foreach (
                var worker in Enumerable.Range(0, int.MaxValue).Select(_ => random.Next(workers)).Distinct().Take(count)
            )
            {
                var knows = random.NextDouble() < 0.3 + (0.6 * worker / workers);
                rows.Add([task, worker, knows ? truth[task] : random.Next(classes)]);
            }
        }
        return new([.. rows], [.. truth]);
    }

    /// <summary>A request with ids such as <c>task-1</c>, <c>worker-2</c> and <c>c3</c>.</summary>
    public byte[] Request(string algorithm)
    {
        var labels = Rows.Select(row => new[] { $"task-{row[0]}", $"worker-{row[1]}", $"c{row[2]}" });
        return JsonSerializer.SerializeToUtf8Bytes(
            new
            {
                algorithm,
                input = new { labels },
                timeout_seconds = 300,
            }
        );
    }
}
