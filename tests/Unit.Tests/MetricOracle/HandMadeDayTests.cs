using System.Text.Json;
using Pipeline.Oracle;

namespace Pipeline.Unit.Tests.MetricOracle;

/// <summary>Compares the oracle with a day whose metrics were all calculated by hand.</summary>
public sealed class HandMadeDayTests
{
    static readonly MetricsOracle Oracle = MetricsOracle.Of(HandMadeDay.Events);
    static readonly OracleQuery Day = new() { Window = HandMadeDay.Day };

    public static TheoryData<string> Levels => [.. Cases.Keys];

    static Dictionary<string, (ExpectedMetrics ByHand, OracleQuery Question)> Cases =>
        new()
        {
            ["anna"] = (HandMadeDay.Anna, Day with { User = "anna" }),
            ["bo"] = (HandMadeDay.Bo, Day with { User = "bo" }),
            ["alpha"] = (HandMadeDay.Alpha, Day with { Projects = ["alpha"] }),
            ["beta"] = (HandMadeDay.Beta, Day with { Projects = ["beta"] }),
            ["anna in alpha"] = (HandMadeDay.AnnaInAlpha, Day with { User = "anna", Projects = ["alpha"] }),
            ["bo in alpha"] = (HandMadeDay.BoInAlpha, Day with { User = "bo", Projects = ["alpha"] }),
            ["alpha by wand"] = (HandMadeDay.AlphaByWand, Day with { Projects = ["alpha"], Tool = "wand" }),
            ["alpha's polygons"] = (
                HandMadeDay.AlphaPolygons,
                Day with
                {
                    Projects = ["alpha"],
                    AnnotationType = "polygon",
                }
            ),
            ["beta by pen"] = (HandMadeDay.BetaByPen, Day with { Projects = ["beta"], Tool = "pen" }),
        };

    [Theory, MemberData(nameof(Levels))]
    public void The_oracle_matches_the_metrics_calculated_by_hand(string level)
    {
        var (byHand, query) = Cases[level];
        SameMetrics.Assert(byHand, Oracle.Query(query));
    }

    [Fact]
    public void The_oracle_matches_the_hourly_series_calculated_by_hand() =>
        Assert.Equal(
            HandMadeDay.HoursOfAlpha,
            Oracle
                .Series(new OracleQuery { Projects = ["alpha"] }, BucketSize.Hour, TimeZoneInfo.Utc)
                .Select(b =>
                    (
                        b.Start.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'"),
                        b.Metrics.ActiveTimeS!.Value,
                        b.Metrics.SessionTimeS!.Value,
                        b.Metrics.Sessions!.Value,
                        b.Metrics.AnnotationsCompleted,
                        b.Metrics.Events
                    )
                )
        );

    [Fact]
    public void The_oracle_matches_the_project_and_user_rows_calculated_by_hand()
    {
        Assert.Equal(HandMadeDay.ProjectsOfAnna, Oracle.ProjectsOf("anna", HandMadeDay.Day));
        Assert.Equal(HandMadeDay.ProjectsOfBo, Oracle.ProjectsOf("bo", HandMadeDay.Day));
        Assert.Equal([("anna", HandMadeDay.AnnaInAlpha), ("bo", HandMadeDay.BoInAlpha)], Oracle.UsersOf("alpha", Day));
    }

    [Fact]
    public void The_oracle_matches_the_quality_metrics_calculated_by_hand()
    {
        Assert.Equal(HandMadeDay.QualityOfAlpha, Oracle.Quality("alpha", HandMadeDay.Day));
        Assert.Equal(
            HandMadeDay.QualityOfAlphaAtNoon,
            Oracle.Quality("alpha", Window.Of("2024-05-06T12:00:00Z", "2024-05-06T12:15:00Z"))
        );
    }
}

/// <summary>Tests how a response from the product is compared with the oracle's metrics.</summary>
[Slow]
public sealed class DifferenceTests
{
    [Fact]
    public void The_comparison_lists_each_missing_or_different_metric()
    {
        Assert.Equal(
            [
                "undo_rate: 0 expected, null given",
                "first_pass_rate: null expected, 0 given",
                "errors: 2 expected, 3 given",
                "events: 7 expected, not there",
            ],
            (HandMadeDay.Beta with { Errors = 2 }).DifferencesFrom(
                Response(
                    HandMadeDay.Beta,
                    ("undo_rate", null),
                    ("first_pass_rate", 0),
                    ("errors", 3),
                    ("events", Missing)
                )
            )
        );
        Assert.Empty(HandMadeDay.Beta.DifferencesFrom(Response(HandMadeDay.Beta)));
    }

    [Fact]
    public void Percentiles_may_differ_by_one_percent_and_other_metrics_must_be_exact()
    {
        Assert.Empty(
            HandMadeDay.Beta.DifferencesFrom(
                Response(HandMadeDay.Beta, ("time_per_object_p50_ms", 6060), ("fps_p5", 29.7m))
            )
        );
        Assert.Equal(
            ["time_per_object_p50_ms: 6000 expected, 6061 given"],
            HandMadeDay.Beta.DifferencesFrom(Response(HandMadeDay.Beta, ("time_per_object_p50_ms", 6061)))
        );
        Assert.Equal(
            ["total_time: 18000 expected, 18001 given"],
            HandMadeDay.Beta.DifferencesFrom(Response(HandMadeDay.Beta, ("total_time", 18_001)))
        );
    }

    const decimal Missing = decimal.MinValue;

    static JsonElement Response(ExpectedMetrics figures, params (string Name, decimal? Value)[] changed)
    {
        var response = figures.ByJsonName().ToDictionary();
        foreach (var (name, value) in changed)
            response[name] = value;
        return JsonSerializer.SerializeToElement(response.Where(f => f.Value != Missing).ToDictionary());
    }
}

static class SameMetrics
{
    /// <summary>
    /// Fails with a list of the metrics that differ. Fractions may differ in their last digits, which a decimal can't
    /// represent exactly.
    /// </summary>
    public static void Assert(ExpectedMetrics expected, ExpectedMetrics actual)
    {
        var found = actual.ByJsonName();
        var different = expected
            .ByJsonName()
            .Where(f => Rounded(f.Value) != Rounded(found[f.Key]))
            .Select(f => $"{f.Key}: expected {f.Value?.ToString() ?? "null"}, is {found[f.Key]?.ToString() ?? "null"}");
        Xunit.Assert.Empty(different);
    }

    static decimal? Rounded(decimal? value) => value is null ? null : decimal.Round(value.Value, 15);
}
