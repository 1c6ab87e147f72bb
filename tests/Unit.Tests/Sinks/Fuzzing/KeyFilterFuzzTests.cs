using Pipeline.Helpers.Fuzzing;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Sinks.EventQueries;

namespace Pipeline.Unit.Tests.Sinks.Fuzzing;

public sealed class KeyFilterFuzzTests
{
    [Fact]
    public Task Any_filter_is_rejected_or_keeps_its_key_and_operator_on_the_way_to_SQL() =>
        Fuzz.TextAsync(
            [
                "data.ms>=1000",
                @"data.a\!\=\\!=b=c",
                "data.wow!x<-2.5e-3",
                "version=\\>1\n",
                @"data.\,\q<=.5",
                @"data.a\ =x'y",
                @"tool=\null",
            ],
            text =>
            {
                var exact = KeyFilter.Parse(KeyFilter.Exact("data.a", text).ToString());
                Assert.Equal((text, "=", null), (exact.Text, exact.Operator, exact.FindMistake(showsValue: true)));
                if (KeyFilter.Parse(text) is not { Operator: not "" } filter)
                    return false;
                Assert.Equal(filter, filter.ReplaceText(same => same));
                Assert.Equal(filter, KeyFilter.Parse(filter.ToString()));
                if (new EventQuery(new("t", null, null), "n") { Filters = [filter] }.Validate() is not null)
                    return false;
                var sent = KeyFilter.Parse(Assert.Single(EventQuery.ToConditions([filter])));
                Assert.Equal((filter.Key, filter.Operator), (sent.Key, sent.Operator));
                return true;
            }
        );
}
