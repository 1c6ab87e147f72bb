namespace Pipeline.Features.Common;

/// <summary>The id of the last user or project on a page.</summary>
sealed record MemberKey(string Id) : IPageKey<MemberKey>
{
    const string Kind = "member";

    public static int MaxParts => 2;

    public object[] ToParts() => [Kind, Id];

    public static MemberKey? FromParts(string[] parts) =>
        parts is [Kind, var id] && IdRules.IsValid(id) ? new(id) : null;
}
