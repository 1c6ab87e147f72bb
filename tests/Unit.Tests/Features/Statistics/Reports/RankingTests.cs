using Pipeline.Features.Statistics.Reports;

namespace Pipeline.Unit.Tests.Features.Statistics.Reports;

public sealed class RankingTests
{
    [Fact]
    public void The_top_members_have_the_same_ranks_as_in_a_full_sort()
    {
        var random = new Random(20261121);
        for (var round = 0; round < 200; round++)
        {
            var values = Enumerable
                .Range(0, random.Next(0, 60))
                .Select(_ => random.Next(4) == 0 ? (double?)null : random.Next(12))
                .ToList();
            var (limit, descending) = (random.Next(1, 20), random.Next(2) == 0);
            var ranking = new Ranking(limit, descending);
            foreach (var (i, value) in values.Index())
                ranking.Add($"{i:d2}", value);
            var expected = values
                .Select(
                    (v, i) =>
                        new Ranked(v is null ? null : 1 + values.Count(o => descending ? o > v : o < v), $"{i:d2}", v)
                )
                .OrderBy(r => r.Rank ?? int.MaxValue)
                .ThenBy(r => r.UserId, StringComparer.Ordinal)
                .Take(limit);
            Assert.Equal(expected, ranking.Best);
            Assert.Equal((values.Count, values.Count(v => v is not null)), (ranking.Members, ranking.MembersWithValue));
        }
    }
}
