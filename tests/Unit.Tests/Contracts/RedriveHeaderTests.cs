using System.Text;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;

namespace Pipeline.Unit.Tests.Contracts;

public sealed class RedriveHeaderTests
{
    static readonly Guid Id = new("0190a2c4-5b1e-7c3d-8a5f-0123456789ab");

    static readonly IngestHeader Batch = new(1, "default", "b", 4, null, null, null);

    static RedriveHeader? Read(string text) =>
        RedriveHeader.TryParse(Encoding.UTF8.GetBytes(text), out var header) ? header : null;

    [Theory]
    [InlineData("AbCd-_09", "AbCd-_09")]
    [InlineData("a/b+c==", "a%2Fb%2Bc%3D%3D")]
    [InlineData("t;é", "t%3B%C3%A9")]
    public void An_encoded_header_round_trips(string topicId, string written)
    {
        var header = new RedriveHeader(topicId, 11, long.MaxValue, Id);
        Assert.Equal($"1;{written};11;9223372036854775807;{Id}", Encoding.ASCII.GetString(header.Encode()));
        Assert.Equal(header, Read($"1;{written};11;9223372036854775807;{Id}"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("1")]
    [InlineData("2;t;0;1;0190a2c4-5b1e-7c3d-8a5f-0123456789ab")]
    [InlineData("1;;0;1;0190a2c4-5b1e-7c3d-8a5f-0123456789ab")]
    [InlineData("1;t;-1;1;0190a2c4-5b1e-7c3d-8a5f-0123456789ab")]
    [InlineData("1;t;2147483648;1;0190a2c4-5b1e-7c3d-8a5f-0123456789ab")]
    [InlineData("1;t;0;+1;0190a2c4-5b1e-7c3d-8a5f-0123456789ab")]
    [InlineData("1;t;0;01;0190a2c4-5b1e-7c3d-8a5f-0123456789ab")]
    [InlineData("1;t;0;1;0190A2C4-5B1E-7C3D-8A5F-0123456789AB")]
    [InlineData("1;t;0;1;0190a2c45b1e7c3d8a5f0123456789ab")]
    [InlineData("1;t;0;1;")]
    [InlineData("1;t;0;1;0190a2c4-5b1e-7c3d-8a5f-0123456789ab;")]
    [InlineData("1;a/b;0;1;0190a2c4-5b1e-7c3d-8a5f-0123456789ab")]
    [InlineData("1;%zz;0;1;0190a2c4-5b1e-7c3d-8a5f-0123456789ab")]
    [InlineData("1;é;0;1;0190a2c4-5b1e-7c3d-8a5f-0123456789ab")]
    public void A_malformed_header_or_an_unknown_version_is_rejected(string text) => Assert.Null(Read(text));

    [Fact]
    public void An_event_with_a_batch_keeps_the_id_derived_from_the_batch()
    {
        Assert.Equal(EventIdentity.FromBatch("b", 4, "{}"u8), RedriveHeader.Of("t", 1, 2, "{}"u8, Batch).DerivedId);
        // White space and a byte order mark around the object are not part of the event.
        Assert.Equal(
            EventIdentity.FromBatch("b", 4, "{}"u8),
            RedriveHeader.Of("t", 1, 2, "\uFEFF \r\n{}\t"u8, Batch).DerivedId
        );
    }

    [Fact]
    public void An_event_without_a_batch_keeps_the_id_derived_from_its_offset()
    {
        var fromOffset = EventIdentity.FromLog("t", 1, 2);
        Assert.Equal(fromOffset, RedriveHeader.Of("t", 1, 2, "{}"u8, null).DerivedId);
        Assert.Equal(fromOffset, RedriveHeader.Of("t", 1, 2, "{}"u8, Batch with { BatchId = null }).DerivedId);
    }
}
