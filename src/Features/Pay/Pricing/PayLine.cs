namespace Pipeline.Features.Pay.Pricing;

/// <param name="WorkMonth">The month of the work. In a later month's statement, the line is an adjustment.</param>
/// <param name="UserId">Null for an erased person.</param>
/// <param name="Rate">Null for unpriced and unpaid work.</param>
/// <param name="Quantity">Seconds for the unit hour, otherwise a count.</param>
/// <param name="RateUnit">For unpaid work, the unit of the rate that doesn't measure it. Otherwise null.</param>
sealed record PayLine(
    DateOnly WorkMonth,
    string? UserId,
    string ProjectId,
    string Unit,
    decimal? Rate,
    decimal Quantity,
    decimal Amount,
    string? RateUnit = null
)
{
    /// <summary>Combines the lines of each month, person, project, unit and rate. Those that cancel out are dropped.</summary>
    public static List<PayLine> Sum(IEnumerable<PayLine> lines, PersonMap people) =>
        [
            .. lines
                .GroupBy(line => line with { UserId = people.PersonOf(line.UserId!), Quantity = 0, Amount = 0 })
                .Select(same =>
                    same.Key with
                    {
                        Quantity = same.Sum(l => l.Quantity),
                        Amount = same.Sum(l => l.Amount),
                    }
                )
                .Where(line => line.Quantity != 0 || line.Amount != 0),
        ];

    public static List<PayLine> Subtract(IEnumerable<PayLine> lines, IEnumerable<PayLine> others, PersonMap people) =>
        Sum(
            [.. lines, .. others.Select(line => line with { Quantity = -line.Quantity, Amount = -line.Amount })],
            people
        );
}
