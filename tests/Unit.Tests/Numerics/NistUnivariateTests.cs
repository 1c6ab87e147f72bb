using Pipeline.Numerics;

namespace Pipeline.Unit.Tests.Numerics;

/// <summary>
/// The ceiling of a statistic is the number of certified digits that exact arithmetic reproduces after the data is
/// rounded to doubles. No program that reads doubles can be expected to do better. Exact values are computed with
/// rational numbers.
/// </summary>
public sealed class NistUnivariateTests(ITestOutputHelper output)
{
    public static TheoryData<string> Sets =>
        ["PiDigits", "Lottery", "Lew", "Mavro", "Michelso", "NumAcc1", "NumAcc2", "NumAcc3", "NumAcc4"];

    [Theory, MemberData(nameof(Sets))]
    public void The_certified_values_match_the_exact_statistics_of_the_fixture(string name)
    {
        var set = NistSet.Read(name);
        var exact = Exact([.. set.Values(name).Select(Rational.Parse)]);
        Assert.InRange(exact.Mean.Digits(set.Certified("mean")), 14.2, 15);
        Assert.InRange(exact.Deviation.Digits(set.Certified("sd")), 14.2, 15);
        Assert.InRange(exact.R1.Digits(set.Certified("r1")), 14.2, 15);
    }

    [Theory, MemberData(nameof(Sets))]
    public void The_mean_has_at_least_14_and_a_half_correct_digits(string name)
    {
        var (set, values) = Load(name);
        var digits = Rational.Of(Mean.Of(values, NanPolicy.Raise).Value).Digits(set.Certified("mean"));
        var summary = Rational
            .Of(Summary.Of(values, 1, true, NanPolicy.Raise).Value.Mean)
            .Digits(set.Certified("mean"));
        output.WriteLine($"{name}: mean {digits:F1}, in the summary {summary:F1}");
        Assert.InRange(Math.Min(digits, summary), 14.5, 15);
    }

    [Theory, MemberData(nameof(Sets))]
    public void Deviation_and_autocorrelation_come_within_half_a_digit_of_the_ceiling(string name)
    {
        var (set, values) = Load(name);
        var ceiling = Exact([.. values.Select(Rational.Of)]);
        var (sdCeiling, r1Ceiling) = (
            ceiling.Deviation.Digits(set.Certified("sd")),
            ceiling.R1.Digits(set.Certified("r1"))
        );
        var sd = Rational.Of(Variance.Deviation(values, 1, NanPolicy.Raise).Value).Digits(set.Certified("sd"));
        var summary = Rational
            .Of(Summary.Of(values, 1, true, NanPolicy.Raise).Value.Deviation)
            .Digits(set.Certified("sd"));
        var r1 = Rational.Of(Autocorrelation.Of(values, 1, NanPolicy.Raise).Value).Digits(set.Certified("r1"));
        output.WriteLine(
            $"{name}: sd {sd:F1}, in the summary {summary:F1}, ceiling {sdCeiling:F1}; r1 {r1:F1}, ceiling {r1Ceiling:F1}"
        );
        Assert.InRange(Math.Min(sd, summary), sdCeiling - 0.5, 15);
        Assert.InRange(r1, r1Ceiling - 0.5, 15);
    }

    [Fact]
    public void The_textbook_variance_formula_fails_these_tests()
    {
        var failed = 0;
        foreach (string name in Sets)
        {
            var (set, values) = Load(name);
            double sum = 0,
                squares = 0;
            foreach (var value in values)
                (sum, squares) = (sum + value, squares + (value * value));
            var naive = Math.Sqrt(Math.Max(0, (squares - (sum * sum / values.Length)) / (values.Length - 1)));
            var deviationCeiling = Exact([.. values.Select(Rational.Of)]).Deviation.Digits(set.Certified("sd"));
            failed += Rational.Of(naive).Digits(set.Certified("sd")) < deviationCeiling - 0.5 ? 1 : 0;
        }
        output.WriteLine($"The textbook formula fails {failed} of 9 data sets.");
        Assert.InRange(failed, 4, 9);
    }

    static (NistSet Set, double[] Values) Load(string name)
    {
        var set = NistSet.Read(name);
        return (set, [.. set.Values(name).Select(v => Rational.Parse(v).Nearest())]);
    }

    static (Rational Mean, Rational Deviation, Rational R1) Exact(Rational[] values)
    {
        var mean = Rational.Sum(values) / values.Length;
        Rational[] deviations = [.. values.Select(v => v - mean)];
        var squares = Rational.Sum(deviations.Select(d => d * d));
        var products = Rational.Sum(deviations.Zip(deviations.Skip(1), (a, b) => a * b));
        return (mean, (squares / (values.Length - 1)).Root(), products / squares);
    }
}
