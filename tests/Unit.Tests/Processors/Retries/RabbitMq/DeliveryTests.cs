using Pipeline.Processors.Retries.RabbitMq;
using RabbitMQ.Client;

namespace Pipeline.Unit.Tests.Processors.Retries.RabbitMq;

public sealed class DeliveryTests
{
    [Theory]
    [InlineData("x-delivery-count", 0, false)]
    [InlineData("x-delivery-count", 1, true)]
    [InlineData("x-acquired-count", 0, false)]
    [InlineData("x-acquired-count", 1, true)]
    public void Either_count_marks_a_redelivery_and_is_removed_on_renewal(string header, long count, bool isRepeated)
    {
        var headers = new Dictionary<string, object?> { [header] = count, ["pipeline-attempt"] = 2 };
        var delivery = new Delivery("queue", new BasicProperties { Headers = headers }, [], default);

        Assert.Equal(isRepeated, delivery.IsRedelivered);
        Assert.Equal(["pipeline-attempt"], delivery.CopyPropertiesForRepublish().Headers!.Keys);
    }
}
