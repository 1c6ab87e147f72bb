using System.Collections.Frozen;

namespace Pipeline.Hosting.Privacy;

/// <summary>The dotted paths of fields that hold user ids and user names.</summary>
sealed record PersonFields(byte[][] Ids, byte[][] Names)
{
    public static readonly string[] IdNames = ["user_id", "userId", "assignee"];

    static readonly FrozenSet<string>.AlternateLookup<ReadOnlySpan<char>> IdNameSet = IdNames
        .ToFrozenSet(StringComparer.Ordinal)
        .GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>The person fields of an event, which match at any depth.</summary>
    public static readonly PersonFields InEvents = new(
        [.. IdNames.Select(Encoding.UTF8.GetBytes)],
        ["user_name"u8.ToArray(), "userName"u8.ToArray(), "username"u8.ToArray()]
    );

    /// <summary>
    /// The user of a job's event query. Its filters on people are replaced too. Other fields are the sender's data and
    /// stay unchanged.
    /// </summary>
    public static readonly PersonFields InAnalysisJobs = new(["input.events.user_id"u8.ToArray()], []);

    /// <summary>Whether an event's field holds a user id, such as <c>data.review.assignee</c>.</summary>
    public static bool HoldsId(string path) => IdNameSet.Contains(path.AsSpan(path.LastIndexOf('.') + 1));
}
