using Pipeline.Metrics;

namespace Pipeline.Unit.Tests.Metrics;

public sealed class SlotBitsTests
{
    [Fact]
    public void Every_range_sets_exactly_its_bits()
    {
        for (var first = 0; first < SlotBits.Count; first++)
        for (var last = first; last < SlotBits.Count; last++)
        {
            var (slots, written, expected) = (default(SlotBits), new byte[SlotBits.Bytes], new byte[SlotBits.Bytes]);
            for (var i = first; i <= last; i++)
                expected[i / 8] |= (byte)(0x80 >> (i % 8));

            slots.Set(first, last);
            slots.Write(written);

            Assert.True(expected.SequenceEqual(written), $"{first} to {last}");
        }
    }
}
