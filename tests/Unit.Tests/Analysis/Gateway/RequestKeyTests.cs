using System.Text;
using Pipeline.Analysis.Gateway;

namespace Pipeline.Unit.Tests.Analysis.Gateway;

public sealed class RequestKeyTests
{
    const string Request = """{"algorithm":"mean","input":{"values":[1,23]}}""";

    [Theory]
    [InlineData("a", """{"request_id":"7", "algorithm": "mean","priority":"low","input":{"values":[1, 23]}}""", true)]
    [InlineData("a", """{"algorithm":"mean","input":{"values":[1,23]},"options":{"timeout_ms":5}}""", true)]
    [InlineData("a", "\uFEFF" + Request, true)]
    [InlineData("b", Request, false)]
    [InlineData("a", """{"algorithm":"max","input":{"values":[1,23]}}""", false)]
    [InlineData("a", """{"algorithm":"mean","input":{"values":[12,3]}}""", false)]
    [InlineData("a", """{"algorithm":""", false)]
    [InlineData("a", "", false)]
    public void The_key_depends_only_on_what_the_result_depends_on(string tenant, string json, bool isEqual) =>
        Assert.Equal(isEqual, Key("a", Request) == Key(tenant, json));

    static ulong Key(string tenant, string json) => RequestKey.Compute(tenant, Encoding.UTF8.GetBytes(json));
}
