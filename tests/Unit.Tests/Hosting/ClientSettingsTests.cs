using Pipeline.Hosting.Kafka;

namespace Pipeline.Unit.Tests.Hosting;

public sealed class ClientSettingsTests
{
    static readonly KeyValuePair<string, string> NoGaps = new("enable_gapless_guarantee", "true");

    [Fact]
    public void What_only_a_numbering_producer_can_promise_keeps_no_question_from_being_asked()
    {
        Assert.Null(ClientSettings.Error(ClientSettings.Asking([NoGaps])));
        Assert.Null(ClientSettings.Error([.. ClientSettings.Named([NoGaps]), new("enable.idempotence", "true")]));
        Assert.NotNull(ClientSettings.Error(ClientSettings.Named([NoGaps])));
    }

    [Fact]
    public void A_name_that_the_client_does_not_know_is_told() =>
        Assert.Contains("sasl.pasword", ClientSettings.Error([new("sasl.pasword", "any")]), StringComparison.Ordinal);
}
