using Pipeline.Hosting.Kafka;

namespace Pipeline.Unit.Tests.Hosting;

public sealed class ClientSettingsTests
{
    static readonly KeyValuePair<string, string> NoGaps = new("enable_gapless_guarantee", "true");

    [Fact]
    public void The_gapless_guarantee_needs_an_idempotent_producer_and_is_omitted_for_admin_clients()
    {
        Assert.Null(ClientSettings.Error(ClientSettings.Asking([NoGaps])));
        Assert.Null(ClientSettings.Error([.. ClientSettings.Named([NoGaps]), new("enable.idempotence", "true")]));
        Assert.NotNull(ClientSettings.Error(ClientSettings.Named([NoGaps])));
    }

    [Fact]
    public void An_unknown_property_is_named_in_the_error() =>
        Assert.Contains("sasl.pasword", ClientSettings.Error([new("sasl.pasword", "any")]), StringComparison.Ordinal);
}
