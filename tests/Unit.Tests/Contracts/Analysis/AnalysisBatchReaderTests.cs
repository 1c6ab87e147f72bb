using System.Text;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Unit.Tests.Contracts.Analysis;

public sealed class AnalysisBatchReaderTests
{
    [Fact]
    public void The_reader_returns_the_exact_bytes_of_each_request()
    {
        var json = """ {"requests": [ {"algorithm":"a","x":[1,{"y":2}]} , 7,"text" ]} """u8.ToArray();
        Assert.Null(AnalysisBatchReader.Read(json, out var requests));
        Assert.Equal(
            ["""{"algorithm":"a","x":[1,{"y":2}]}""", "7", "\"text\""],
            requests.Select(r => Encoding.UTF8.GetString(json[r]))
        );
    }

    [Theory]
    [InlineData("", AnalysisFaultCode.MalformedRequest)]
    [InlineData("[]", AnalysisFaultCode.InvalidRequest)]
    [InlineData("{}", AnalysisFaultCode.InvalidRequest)]
    [InlineData("""{"requests":{}}""", AnalysisFaultCode.InvalidRequest)]
    [InlineData("""{"requests":[]}""", AnalysisFaultCode.InvalidRequest)]
    [InlineData("""{"requests":[1],"more":2}""", AnalysisFaultCode.InvalidRequest)]
    [InlineData("""{"requests":[1],"requests":[2]}""", AnalysisFaultCode.InvalidRequest)]
    [InlineData("""{"\ud83d":[1]}""", AnalysisFaultCode.InvalidRequest)]
    [InlineData("""{"requests":[1}""", AnalysisFaultCode.MalformedRequest)]
    [InlineData("""{"requests":[1]} x""", AnalysisFaultCode.MalformedRequest)]
    internal void An_invalid_batch_is_rejected(string json, AnalysisFaultCode code) =>
        Assert.Equal(code, AnalysisBatchReader.Read(Encoding.UTF8.GetBytes(json), out _)!.Reason);

    [Fact]
    public void A_batch_is_limited_to_1000_requests()
    {
        static byte[] Batch(int n) =>
            Encoding.UTF8.GetBytes($$"""{"requests":[{{string.Join(',', Enumerable.Repeat("1", n))}}]}""");
        Assert.Null(AnalysisBatchReader.Read(Batch(AnalysisBatchReader.RequestsMax), out _));
        Assert.Equal(
            AnalysisFaultCode.TooLarge,
            AnalysisBatchReader.Read(Batch(AnalysisBatchReader.RequestsMax + 1), out _)!.Reason
        );
    }
}
