using System.Text;
using Pipeline.Analysis.Python;

namespace Pipeline.Unit.Tests.Analysis.Python;

public sealed class FrameTests
{
    [Fact]
    public void A_frame_consists_of_a_prefix_a_header_and_a_payload()
    {
        var writer = new FrameWriter();
        for (var i = 0; i < 2; i++)
        {
            writer.Begin(FrameType.Call).WriteNumber("call", 7);
            writer.EndHeader();
            "12345678"u8.CopyTo(writer.ReservePayload(8));
            var frame = writer.End().Span;
            Assert.Equal(new FramePrefix(FrameType.Call, 10, 8), FramePrefix.Read(frame));
            Assert.Equal("""{"call":7}12345678""", Encoding.ASCII.GetString(frame[FramePrefix.Bytes..]));
        }
    }

    [Theory]
    [InlineData("47455420")]
    [InlineData("504C505902000700020000000000000000")]
    [InlineData("504C505901006300020000000000000000")]
    [InlineData("504C505901000700010000010000000000")]
    [InlineData("504C50590100070002000000FFFFFFFF00")]
    public void An_invalid_frame_prefix_is_rejected(string hex) =>
        Assert.Throws<FrameException>(() => FramePrefix.Read(Convert.FromHexString(hex.PadRight(32, '0'))));
}
