using Pipeline.Features.Pay.Rates;
using Pipeline.Features.Statistics.Completeness;

namespace Pipeline.Features.Pay.Statements;

/// <param name="UserId">Null for an erased person.</param>
/// <param name="CorrectsMonth">For an adjustment, the closed month that it corrects. Otherwise null.</param>
/// <param name="Unit">hour, accepted_task, submission, annotation or review.</param>
/// <param name="Quantity">The number of units. Hours are rounded to six decimal places.</param>
/// <param name="Seconds">For the unit hour, the exact time from which the amount is computed.</param>
/// <param name="Rate">Null for unpriced and unpaid work.</param>
/// <param name="RateUnit">For unpaid work, the unit of the rate that applies to it. Otherwise null.</param>
/// <param name="UnpaidReason">no_rate, paid_by_count, nothing_counted or other_work. Null if the line has a rate.</param>
/// <param name="UserLabel">The name or else the id, with the id added if another person has the same name.</param>
/// <param name="FirstDay">The first day with this work. Null if the days are unknown.</param>
sealed record StatementLine(
    string? UserId,
    string? UserName,
    string ProjectId,
    string? ProjectName,
    string? CorrectsMonth,
    string Unit,
    decimal Quantity,
    decimal? Seconds,
    decimal? Rate,
    decimal Amount,
    string? RateUnit,
    string? UnpaidReason,
    string? UserLabel,
    DateOnly? FirstDay,
    DateOnly? LastDay
);

/// <summary>The net effect of one cause on a closed month.</summary>
/// <param name="Cause">rate, work or rounding.</param>
/// <param name="Quantity">The work that changed its rate, or that was added. Negative if it was taken back.</param>
/// <param name="PreviousRate">For the cause rate, the rate before. Null if the work wasn't paid in this unit.</param>
/// <param name="Rate">Null if the work is no longer paid in this unit.</param>
/// <param name="Days">The quantity by day. Null if the days are unknown.</param>
sealed record PayChange(
    string? UserId,
    string? UserName,
    string? UserLabel,
    string ProjectId,
    string? ProjectName,
    string CorrectsMonth,
    string Cause,
    string Unit,
    decimal Quantity,
    decimal? PreviousRate,
    decimal? Rate,
    decimal Amount,
    IReadOnlyList<PayDay>? Days
);

sealed record PayDay(DateOnly Date, decimal Quantity);

/// <summary>Why a line has no amount. See "Unpaid work" in docs/team/pay.md.</summary>
static class UnpaidReasons
{
    public const string NoRate = "no_rate",
        PaidByCount = "paid_by_count",
        NothingCounted = "nothing_counted",
        OtherWork = "other_work";
}

/// <param name="UserId">Null for all erased people together.</param>
/// <param name="Adjustments">The part of the total that corrects closed months.</param>
/// <param name="IsNegative">Whether the person was paid too much. The total is not carried forward.</param>
/// <param name="Hours">This month's payable hours, paid or not. Null if the statement lists none.</param>
sealed record StatementPerson(
    string? UserId,
    string? UserName,
    decimal Adjustments,
    decimal Total,
    bool IsNegative,
    string? UserLabel,
    decimal? Hours
);

/// <param name="To">Exclusive.</param>
/// <param name="ClosedAt">Null while the month is open.</param>
/// <param name="Total">Exactly the sum of the lines.</param>
/// <param name="Lines">One for each person, project and rate, including the adjustments.</param>
/// <param name="Unpriced">Work to which no rate applies.</param>
/// <param name="Unpaid">Work that the unit of its rate doesn't measure, such as hours under a rate per task.</param>
/// <param name="IncompleteReasons">Why an open month may lack work. Empty for a closed month.</param>
/// <param name="Changes">The adjustments among the lines, by cause. They have the same sum.</param>
/// <param name="IsBeforeFirstClosing">Whether a later month was closed first, so that this one can't be closed.</param>
sealed record Statement(
    string Month,
    DateTime From,
    DateTime To,
    string TimeZone,
    string? Currency,
    int CurrencyDecimals,
    DateTime? ClosedAt,
    decimal Total,
    IReadOnlyList<StatementPerson> People,
    IReadOnlyList<StatementLine> Lines,
    IReadOnlyList<StatementLine> Unpriced,
    IReadOnlyList<StatementLine> Unpaid,
    IReadOnlyList<IncompleteReason> IncompleteReasons,
    IReadOnlyList<PayChange> Changes,
    bool IsBeforeFirstClosing
)
{
    /// <summary>This month's rates whose person or project never had work. Only for the team, up to closing.</summary>
    public IReadOnlyList<ListedRate> UnmatchedRates { get; init; } = [];

    /// <summary>A restore that may have discarded this month's closing. Only for the team, up to closing.</summary>
    public StatementRestore? Restore { get; init; }

    /// <summary>Imported rows that may be paid wrongly. They don't make the statement incomplete.</summary>
    public IReadOnlyList<StatementDoubt> Doubts { get; init; } = [];
}

/// <param name="DiscardedTotal">The total at which the month was closed before the restore, if that is known.</param>
sealed record StatementRestore(DateTime RestoredAt, decimal? DiscardedTotal);

/// <summary>The adjustments that a change of rates or a merge adds to the next open month.</summary>
/// <param name="Changes">The same adjustments by cause.</param>
sealed record PayEffect(
    string? Currency,
    int CurrencyDecimals,
    decimal Total,
    IReadOnlyList<StatementLine> Adjustments,
    IReadOnlyList<PayChange> Changes
);
