using System.Text;

namespace Pipeline.Faults.Requests;

/// <summary>Generates jobs of several kinds, each with its expected outcome. It isn't thread-safe.</summary>
sealed class RequestTraffic(Random random, RequestShape shape)
{
    const int MedianValues = 101;

    /// <summary>A Python algorithm that the test writes to a file.</summary>
    public const string Slow = "slow_sum";

    static readonly string[] Priorities = ["high", "normal", "low"];

    /// <param name="byHttp">Ingest rejects a malformed request. In the topic, it becomes a dead letter.</param>
    public SentJob Next(bool byHttp)
    {
        var (mark, roll) = (NewMark(), random.NextDouble());
        if (roll < shape.UnreadableShare)
            return Create(
                mark,
                $"{mark}",
                "\"algorithm\":\"sum\",\"timeout_seconds\":-1",
                byHttp
                    ? new Expected(ExpectedEnd.Rejected)
                    : new Expected(ExpectedEnd.Abandoned, Code: "invalid_request")
            );
        if (roll < shape.UnreadableShare + shape.InvalidShare)
            return random.Next(2) == 0
                ? Create(
                    mark,
                    $"{mark}",
                    "\"algorithm\":\"nothing\"",
                    new Expected(ExpectedEnd.Abandoned, Code: "unknown_algorithm")
                )
                : Create(
                    mark,
                    $"{mark}",
                    "\"algorithm\":\"mean\",\"input\":{\"values\":[]}",
                    new Expected(ExpectedEnd.Abandoned, Code: "too_few_values")
                );
        return Valid(mark, $"{mark}", expectedInstead: null);
    }

    /// <summary>Generates a different job with the id of an existing one.</summary>
    public SentJob Conflicting(SentJob first, bool byHttp) =>
        Valid(NewMark(), first.Id, new Expected(byHttp ? ExpectedEnd.Rejected : ExpectedEnd.Conflict));

    /// <param name="expectedInstead">The expected outcome, if the job must not complete with its own value.</param>
    SentJob Valid(Guid mark, string id, Expected? expectedInstead)
    {
        var (algorithm, values, value) =
            random.NextDouble() < shape.PythonShare ? Sum(Slow)
            : random.NextDouble() < shape.MedianShare ? Median()
            : random.Next(2) == 0 ? Sum("sum")
            : Mean();
        return Create(
            mark,
            id,
            $$"""
            "algorithm":"{{algorithm}}","priority":"{{Priorities[random.Next(3)]}}","input":{"values":[{{string.Join(
                ',',
                values
            )}}]}
            """,
            expectedInstead ?? new Expected(ExpectedEnd.Completed, value)
        );
    }

    (string, IEnumerable<int>, double) Sum(string algorithm)
    {
        var values = Values(random.Next(1, 8));
        return (algorithm, values, values.Sum());
    }

    /// <summary>The mean of four integers is exact as a double.</summary>
    (string, IEnumerable<int>, double) Mean()
    {
        var values = Values(4);
        return ("mean", values, values.Sum() / 4.0);
    }

    (string, IEnumerable<int>, double) Median()
    {
        var values = Values(MedianValues);
        return ("median", values, values.Order().ElementAt(MedianValues / 2));
    }

    int[] Values(int count) => [.. Enumerable.Range(0, count).Select(_ => random.Next(-1_000_000, 1_000_000))];

    static SentJob Create(Guid mark, string id, string fields, Expected expected) =>
        new(mark, id, Encoding.UTF8.GetBytes($$"""{"request_id":"{{id}}",{{fields}}}"""), expected);

    Guid NewMark()
    {
        Span<byte> bytes = stackalloc byte[16];
        random.NextBytes(bytes);
        return new Guid(bytes);
    }
}
