using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Uploads.Api;
using Pipeline.Features.Statistics.Outliers;

namespace Pipeline.Features.Imports.Uploads.Uncounted;

/// <summary>Presents outliers, which are computed from stored events, as uncounted work.</summary>
static class OutlierItems
{
    const string Unpaid =
            "This duration is above the limit, so it isn't paid. The tool may have been left open. If it was work, "
            + "add the hours as an entry, or have an operator raise the limit and replay.",
        PaidTwice =
            "An entry pays this long duration, but its time now counts without the entry. Undo the entry, or dismiss "
            + "this item to pay both.";

    public static MetricsQuery ToQuery(this WorkFilter filter) =>
        new(filter.Tenant, null, filter.ProjectId) { Edges = [filter.From, filter.To], Users = filter.UserIds };

    public static UncountedItem ToItem(this Outlier outlier, TimeZoneInfo zone)
    {
        var end = TimeZoneInfo.ConvertTimeFromUtc(outlier.At, zone);
        return new(
            outlier.Id,
            outlier.EntryId,
            File: null,
            Where: end.ToString("HH:mm", CultureInfo.InvariantCulture),
            outlier.EntryId is null ? LeftOutReason.OutlierCode : "paid_twice",
            outlier.EntryId is null ? Unpaid : PaidTwice,
            Rows: 1,
            outlier.UserId,
            outlier.ProjectId,
            DateOnly.FromDateTime(end),
            outlier.UnpaidHours,
            Objects: 0
        );
    }
}
