using Pipeline.Contracts.Events;

namespace Pipeline.Unit.Tests.Contracts.Events;

public sealed class OccurredAtTests
{
    const long Second = 1_000_000,
        Minute = 60 * Second,
        Hour = 3600 * Second,
        Day = 24 * Hour;
    const long Received = 1_704_067_200 * Second;

    [Theory]
    [InlineData(null, null, 0)]
    [InlineData(5 * Second, null, 0)]
    [InlineData((5 * Second) + 1, null, (5 * Second) + 1)]
    [InlineData(3 * Hour, null, 3 * Hour)]
    // A batch resent after two hours, an old archive or a slow upload reveals nothing about the client's clock.
    [InlineData(-6 * Second, null, 0)]
    [InlineData(-2 * Hour, null, 0)]
    [InlineData(-270 * Day, null, 0)]
    // If the attempt has its own send time, only that time is used.
    [InlineData(3 * Hour, 0L, 0)]
    [InlineData(-2 * Hour, 5 * Second, 0)]
    [InlineData(-2 * Hour, (5 * Second) + 1, (5 * Second) + 1)]
    [InlineData(null, -5 * Minute, 0)]
    [InlineData(null, (-5 * Minute) - 1, (-5 * Minute) - 1)]
    [InlineData(3 * Hour, -2 * Hour, -2 * Hour)]
    public void Clock_skew_is_distinguished_from_a_delay(long? sentAt, long? attempt, long skew) =>
        Assert.Equal(skew, OccurredAt.SkewUs(Received + sentAt, Received + attempt, Received));

    [Theory]
    [InlineData(-Hour, 0, -Hour, false)]
    // The clock is two hours ahead, and the event was ten minutes old when it was sent.
    [InlineData((2 * Hour) - (10 * Minute), 2 * Hour, -10 * Minute, true)]
    [InlineData((-2 * Hour) - (10 * Minute), -2 * Hour, -10 * Minute, true)]
    // The event's timestamp is later than the send time, according to the same clock.
    [InlineData(3 * Hour, 2 * Hour, Hour, true)]
    // One clock is years ahead, and the other started in 1970.
    [InlineData(3000 * Day, 3000 * Day, 0, true)]
    [InlineData(-Received + Minute, -Received + Minute, 0, true)]
    // The event's timestamp is plausible and the corrected one isn't, so the send time must be wrong.
    [InlineData(-Hour, 100_000 * Day, -Hour, false)]
    [InlineData(-Hour, -Received, -Hour, false)]
    public void Clock_skew_is_subtracted_from_the_event_time(long timestamp, long skew, long occurredAt, bool corrected)
    {
        Assert.True(OccurredAt.TryCorrect(Received + timestamp, skew, Received, out var result, out var wasCorrected));
        Assert.Equal((occurredAt, corrected), (result - Received, wasCorrected));
    }

    [Theory]
    [InlineData(Day, true)]
    [InlineData(Day + 1, false)]
    [InlineData(-20 * 365 * Day, true)]
    [InlineData((946_684_800 * Second) - Received, true)]
    [InlineData((946_684_800 * Second) - Received - 1, false)]
    public void An_event_time_must_be_between_2000_and_one_day_after_receipt(long timestamp, bool valid) =>
        Assert.Equal(valid, OccurredAt.TryCorrect(Received + timestamp, 0, Received, out _, out _));

    [Theory]
    [InlineData("0001-01-01T00:00:00+23:59")]
    [InlineData("9999-12-31T23:59:60-23:59")]
    public void Extreme_dates_do_not_overflow(string time)
    {
        Assert.True(Rfc3339.TryParse(System.Text.Encoding.ASCII.GetBytes(time), out var us));
        Assert.False(OccurredAt.TryCorrect(us, 0, Received, out _, out _));
        foreach (var sent in (long[])[us, -us])
        foreach (var stamp in (long[])[us, -us])
            OccurredAt.TryCorrect(stamp, OccurredAt.SkewUs(sent, sent, Received), Received, out _, out _);
    }
}
