using System.ComponentModel.DataAnnotations;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Processors.Retries.RabbitMq;
using RabbitMQ.Client;

namespace Pipeline.Unit.Tests.Processors.Fuzzing;

/// <summary>An address that is taken at the start is one that the client can read. Nothing is connected to.</summary>
public sealed class AddressFuzzTests
{
    static bool IsTaken(string uri)
    {
        var options = new RabbitMqOptions { Uri = uri };
        return !options.Validate(new ValidationContext(options)).Any();
    }

    [Fact]
    public Task An_address_of_RabbitMQ() =>
        Fuzz.TextAsync(["amqp://u:p%40ss@localhost:5672/vhost", "amqps://localhost", "amqp://u@[::1]:1/%2F"], text =>
        {
            if (text.Length == 0 || !IsTaken(text))
                return false;
            Assert.NotEmpty(new ConnectionFactory { Uri = new Uri(text) }.HostName);
            return true;
        });

    [Theory]
    [InlineData("amqp://localhost/a/b")]
    [InlineData("http://localhost")]
    [InlineData("localhost:5672")]
    [InlineData("//\u202E")]
    public void What_the_client_would_refuse_is_refused_at_the_start(string uri) => Assert.False(IsTaken(uri));
}
