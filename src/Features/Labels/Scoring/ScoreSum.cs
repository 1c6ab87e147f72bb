using Pipeline.Features.Labels.Agreement;
using Pipeline.Features.Statistics.Reports;

namespace Pipeline.Features.Labels.Scoring;

/// <summary>The sum of one score from 0 to 1 for each task.</summary>
readonly record struct ScoreSum(double Sum, int Tasks)
{
    public const int TasksMin = 10;

    public double Mean => Sum / Tasks;

    public static ScoreSum operator +(ScoreSum sum, double score) => new(sum.Sum + score, sum.Tasks + 1);

    public double Bound(double z) => Wilson.Bound(Math.Clamp(Sum, 0, Tasks), Tasks, z);

    public LabelScore? ToScore() =>
        Tasks == 0 ? null : new(Mean, Bound(-Wilson.Z95), Bound(Wilson.Z95), Tasks, Tasks >= TasksMin);
}
