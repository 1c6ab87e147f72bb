using Pipeline.Contracts;

namespace Pipeline.Unit.Tests.Contracts;

public sealed class NearNamesTests
{
    static readonly string[] Known = ["kmeans", "dbscan", "linear_regression"];

    [Theory]
    [InlineData("k_means", "kmeans")]
    [InlineData("linearregresion", "linear_regression")]
    [InlineData("histogram", null)]
    public void Only_similar_names_are_suggested(string name, string? near) =>
        Assert.Equal(near is null ? [] : [near], NearNames.Like(name, Known));

    [Fact]
    public void A_very_long_name_gets_no_suggestions() => Assert.Empty(NearNames.Like(new string('x', 100_000), Known));

    [Theory]
    [InlineData(64, "", 64)]
    [InlineData(64, "b", 64)]
    [InlineData(63, "😀", 63)]
    [InlineData(62, "😀b", 64)]
    public void A_long_name_is_truncated_without_splitting_a_character(int letters, string rest, int shown)
    {
        var name = new string('a', letters) + rest;
        Assert.Equal(name.Length <= 64 ? name : name[..shown] + "…", NearNames.Shown(name));
    }

    [Fact]
    public void The_most_similar_name_comes_first() =>
        Assert.Equal(["dbscan", "kmeans", "linear_regression"], NearNames.Of("dbscam", Known));
}
