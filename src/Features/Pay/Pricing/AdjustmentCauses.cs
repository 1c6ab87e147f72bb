using Pipeline.Features.Statistics.PayableHours;

namespace Pipeline.Features.Pay.Pricing;

/// <summary>A part of an adjustment with one cause.</summary>
/// <param name="Line">The work concerned, its rate now, and the net amount.</param>
/// <param name="PreviousRate">For the cause rate, what the work was paid at before. Null if it wasn't paid.</param>
sealed record AdjustmentPart(string Cause, PayLine Line, decimal? PreviousRate = null);

/// <summary>
/// Splits adjustments by cause. Work that leaves one rate and arrives at another on the same day has changed its rate.
/// What remains is work that was added or taken back. See "What changed" in src/Features/Pay/README.md.
/// </summary>
static class AdjustmentCauses
{
    public const string Rate = "rate",
        Work = "work",
        Rounding = "rounding";

    /// <param name="lines">Adjustments, including those of unpriced and unpaid work.</param>
    /// <returns>For each month, person and project, the amounts add up to those of the lines.</returns>
    public static IEnumerable<AdjustmentPart> Find(IEnumerable<PayLine> lines, int decimals) =>
        lines
            .OrderBy(line => (line.Unit, line.Rate, line.RateUnit, line.Quantity))
            .GroupBy(line => (line.WorkMonth, line.UserId, line.ProjectId))
            .SelectMany(same => Explain([.. same], decimals));

    static List<AdjustmentPart> Explain(List<PayLine> lines, int decimals)
    {
        var moves = lines.GroupBy(line => line.Unit).SelectMany(same => Match([.. same])).ToList();
        // If a rate per hour becomes one per task, the hours show it, and the tasks aren't new work.
        var repriced = moves.FindAll(move => move is { From: not null, To: not null });
        bool IsRepriced(PayLine? from, PayLine? to) =>
            from is null
                ? repriced.Exists(move => move.To!.RateUnit == to!.Unit)
                : to is not null || repriced.Exists(move => move.From!.RateUnit == from.Unit);

        List<AdjustmentPart> parts =
        [
            .. from move in moves
            where (move.From?.Rate ?? move.To?.Rate) is not null
            let line = move.To ?? move.From!
            let isRate = IsRepriced(move.From, move.To)
            let sign = isRate || move.To is not null ? 1 : -1
            group (move.Day, Quantity: sign * move.Quantity) by (
                line.Unit,
                IsRate: isRate,
                Previous: isRate ? move.From?.Rate : null,
                Rate: isRate ? move.To?.Rate : line.Rate
            ) into same
            let key = same.Key
            let quantity = same.Sum(day => day.Quantity)
            select new AdjustmentPart(
                key.IsRate ? Rate : Work,
                lines[0] with
                {
                    Unit = key.Unit,
                    Rate = key.Rate,
                    RateUnit = null,
                    Quantity = quantity,
                    Amount =
                        PayUnit.Amount(key.Unit, key.Rate ?? 0, quantity, decimals)
                        - PayUnit.Amount(key.Unit, key.Previous ?? 0, quantity, decimals),
                    Days = same.Any(day => day.Day is null)
                        ? null
                        : same.AggregateBy(day => day.Day!.Value, 0m, (sum, day) => sum + day.Quantity).ToDictionary(),
                },
                key.Previous
            ),
        ];
        // Lines are rounded as a whole month, so the parts can be a cent off.
        var rest = lines.Sum(line => line.Amount) - parts.Sum(part => part.Line.Amount);
        if (parts is [.., var last])
            parts[^1] = last with { Line = last.Line with { Amount = last.Line.Amount + rest } };
        else if (rest != 0)
            parts.Add(new(Rounding, lines.First(line => line.Amount != 0) with { Amount = rest, Days = null }));
        return parts;
    }

    /// <summary>Pairs what one unit's lines lose with what they gain, day by day.</summary>
    static IEnumerable<Move> Match(List<PayLine> lines)
    {
        var shares = lines.Exists(line => line.Days is null)
            ? lines.Select(line => new Share(line, null) { Quantity = line.Quantity })
            : lines.SelectMany(line => line.Days!.Select(day => new Share(line, day.Key) { Quantity = day.Value }));
        foreach (var day in shares.OrderBy(share => share.Day).GroupBy(share => share.Day))
        {
            foreach (var loss in day)
            foreach (var gain in day)
                // Without days, only equal quantities are evidence that it is the same work.
                if (loss.Quantity < 0 && gain.Quantity > 0 && (day.Key is not null || loss.Quantity == -gain.Quantity))
                {
                    var moved = Math.Min(-loss.Quantity, gain.Quantity);
                    (loss.Quantity, gain.Quantity) = (loss.Quantity + moved, gain.Quantity - moved);
                    yield return new(loss.Line, gain.Line, day.Key, moved);
                }
            foreach (var share in day.Where(share => share.Quantity != 0))
                yield return share.Quantity < 0
                    ? new(share.Line, null, day.Key, -share.Quantity)
                    : new(null, share.Line, day.Key, share.Quantity);
        }
    }

    /// <summary>A positive quantity that leaves one line, arrives in another, or both.</summary>
    sealed record Move(PayLine? From, PayLine? To, DateOnly? Day, decimal Quantity);

    sealed record Share(PayLine Line, DateOnly? Day)
    {
        /// <summary>The part that isn't paired yet.</summary>
        public decimal Quantity { get; set; }
    }
}
