using Pipeline.Analysis.Replays;

namespace Pipeline.Unit.Tests.Analysis.Replays;

public sealed class ResultComparisonTests
{
    [Theory]
    [InlineData("""{"value":1}""", """{"value":1}""")]
    [InlineData("""{"a":1,"b":[true,null,"x"]}""", """{"b":[true,null,"x"],"a":1.0}""")]
    [InlineData("""{"a":"é"}""", """{"a":"\u00e9"}""")]
    [InlineData("""{"a":1e999}""", """{"a":1e999}""")]
    [InlineData("""{"a":1e999,"b":1}""", """{"b":1,"a":1e999}""")]
    [InlineData("""{"a":1e22}""", """{"a":1E+22}""")]
    [InlineData("""{"a":0.1}""", """{"a":0.10000000000000001}""")]
    public void Equivalent_results_have_no_difference(string before, string now) =>
        Assert.Equal(0, ResultComparison.Compare(before, now).Size);

    [Theory]
    [InlineData("""{"value":100}""", """{"value":99}""", 0.01, "/value", "100", "99")]
    [InlineData("""{"value":2}""", """{"value":-2}""", 2, "/value", "2", "-2")]
    [InlineData("""{"a":[1,[10,20]],"b":4}""", """{"b":4.1,"a":[1,[10,25]]}""", 0.2, "/a/1/1", "20", "25")]
    [InlineData("""{"value":1.7e308}""", """{"value":-1.7e308}""", 2, "/value", "1.7e308", "-1.7e308")]
    [InlineData(
        """[9007199254740993]""",
        """[9007199254740992]""",
        1.1e-16,
        "/0",
        "9007199254740993",
        "9007199254740992"
    )]
    [InlineData("""{"noise":1e-17}""", """{"noise":-1e-17}""", 2e-11, "/noise", "1e-17", "-1e-17")]
    public void The_largest_relative_difference_between_numbers_is_reported(
        string before,
        string now,
        double size,
        string at,
        string old,
        string recent
    )
    {
        var difference = ResultComparison.Compare(before, now);
        Assert.Equal(size, difference.Size, size * 1e-9);
        Assert.Equal((at, old, recent), (difference.Path, difference.Original, difference.Replayed));
    }

    [Theory]
    [InlineData("""{"label":"up","n":1}""", """{"label":"down","n":9}""", "/label", "\"up\"", "\"down\"")]
    [InlineData("""{"a":1,"gone/now":2}""", """{"a":1}""", "/gone~1now", "2", null)]
    [InlineData("""{"a":1}""", """{"a":1,"new":[]}""", "/new", null, "[]")]
    [InlineData("""{"a":[1,2]}""", """{"a":[1]}""", "/a", "[1,2]", "[1]")]
    [InlineData("""{"a":null}""", """{"a":0}""", "/a", "null", "0")]
    [InlineData("""{"a":true}""", """{"a":false}""", "/a", "true", "false")]
    [InlineData("""{"a":1}""", """{"a":1e999}""", "/a", "1", "1e999")]
    [InlineData("""{"a":1e998}""", """{"a":1e999}""", "/a", "1e998", "1e999")]
    [InlineData("""{"a\u0000":1}""", """{"a\u0000":null}""", "/a\\u0000", "1", "null")]
    public void Any_other_difference_is_infinite(string before, string now, string at, string? old, string? recent)
    {
        var difference = ResultComparison.Compare(before, now);
        Assert.Equal(
            (double.PositiveInfinity, at, old, recent),
            (difference.Size, difference.Path, difference.Original, difference.Replayed)
        );
    }

    [Fact]
    public void Long_values_are_truncated_without_splitting_a_character()
    {
        var cut = ResultComparison.Truncate(new string('x', 199) + "😀" + "more");
        Assert.Equal(new string('x', 199) + "…", cut);
        var key = new string('k', 100_000);
        Assert.Equal($"/{key[..199]}…", ResultComparison.Compare($$"""{"{{key}}":1}""", "{}").Path);
    }
}
