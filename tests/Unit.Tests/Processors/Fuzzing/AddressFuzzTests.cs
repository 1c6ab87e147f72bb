using System.ComponentModel.DataAnnotations;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Processors.Retries.RabbitMq;
using RabbitMQ.Client;

namespace Pipeline.Unit.Tests.Processors.Fuzzing;

/// <summary>
/// The client must be able to parse every URI that passes startup validation. No connection is opened.
/// </summary>
public sealed class AddressFuzzTests
{
    static bool IsValid(string uri)
    {
        var options = new RabbitMqOptions { Uri = uri };
        return !options.Validate(new ValidationContext(options)).Any();
    }

    [Fact]
    public Task Any_RabbitMQ_URI_that_passes_validation_can_be_parsed_by_the_client() =>
        Fuzz.TextAsync(["amqp://u:p%40ss@localhost:5672/vhost", "amqps://localhost", "amqp://u@[::1]:1/%2F"], text =>
        {
            if (text.Length == 0 || !IsValid(text))
                return false;
            Assert.NotEmpty(new ConnectionFactory { Uri = new Uri(text) }.HostName);
            return true;
        });

    [Theory]
    [InlineData("amqp://localhost/a/b")]
    [InlineData("http://localhost")]
    [InlineData("localhost:5672")]
    [InlineData("//\u202E")]
    public void A_URI_that_the_client_would_reject_fails_validation(string uri) => Assert.False(IsValid(uri));
}
