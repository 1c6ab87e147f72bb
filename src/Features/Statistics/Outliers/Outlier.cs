using System.Buffers.Binary;
using System.Security.Cryptography;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Features.Statistics.Outliers;

/// <summary>An event whose time isn't paid, because its duration is above the limit.</summary>
/// <param name="UserId">The stored id.</param>
/// <param name="At">The time of the event, at which its duration ends.</param>
sealed record Outlier(Guid Id, string UserId, string ProjectId, DateTime At, double DurationMs)
{
    /// <summary>The highest limit. No replay pays time that lies further before an event.</summary>
    public static readonly TimeSpan Reach = TimeSpan.FromMilliseconds(CountingRules.MaxLimitMs);

    /// <summary>Null if only the aggregates show the outlier. Its duration is then a guess.</summary>
    public Guid? EventId { get; init; }

    /// <summary>The part of the duration that the person's other activity doesn't cover.</summary>
    public double UncoveredMs { get; init; }

    /// <summary>The manual entry that pays these hours, if any.</summary>
    public Guid? EntryId { get; init; }

    public double? UnpaidHours => EventId is null ? null : Math.Round(UncoveredMs / TimeSpan.MillisecondsPerHour, 4);

    public bool IsMostlyCovered => UncoveredMs < DurationMs / 2;

    public DateTime Before(TimeSpan max) => At.AddMilliseconds(-Math.Min(DurationMs, max.TotalMilliseconds));

    /// <summary>An id has the tenant's hash and the hour, so that its event can be found.</summary>
    /// <param name="content">What distinguishes the outlier from others of that time.</param>
    public static Guid IdOf(string tenant, DateTime at, string content)
    {
        var id = Hash(content);
        Hash(tenant)[..4].CopyTo(id);
        BinaryPrimitives.WriteUInt32BigEndian(id[4..], (uint)(at.Ticks / TimeSpan.TicksPerHour));
        return new(id[..16], bigEndian: true);
    }

    /// <returns>The start of the outlier's hour, or null if this isn't the id of one of the tenant's outliers.</returns>
    public static DateTime? HourOf(string tenant, Guid id)
    {
        var bytes = id.ToByteArray(bigEndian: true).AsSpan();
        var hours = BinaryPrimitives.ReadUInt32BigEndian(bytes[4..]);
        return
            bytes.StartsWith(Hash(tenant)[..4])
            && hours >= TimeLimits.Beginning.Ticks / TimeSpan.TicksPerHour
            && hours < TimeLimits.End.Ticks / TimeSpan.TicksPerHour
            ? new DateTime(hours * TimeSpan.TicksPerHour, DateTimeKind.Utc)
            : null;
    }

    static Span<byte> Hash(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));
}

/// <param name="Unpaid">The outliers that are neither covered by other activity nor settled, oldest first.</param>
/// <param name="PaidTwice">Those that an entry pays, although their time counts by now, as after a replay.</param>
/// <param name="IsTruncated">Whether there are more outliers than could be checked.</param>
sealed record OpenOutliers(List<Outlier> Unpaid, List<Outlier> PaidTwice, bool IsTruncated);
