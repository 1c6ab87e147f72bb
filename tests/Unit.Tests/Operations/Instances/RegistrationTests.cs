using System.Net;
using Pipeline.Operations.Instances;

namespace Pipeline.Unit.Tests.Operations.Instances;

public sealed class RegistrationTests
{
    [Theory]
    [InlineData("http://127.0.0.1:8081", "http://127.0.0.1:8081/")]
    [InlineData("http://[::1]:8081", "http://[::1]:8081/")]
    [InlineData("http://127.0.0.1:50051 http://127.0.0.1:8081", "http://127.0.0.1:8081/")]
    [InlineData("http://unix:/run/pipeline.sock", null)]
    public void The_registered_address_is_the_most_reachable_HTTP_address(string listening, string? expected) =>
        Assert.Equal(expected, Registration.Choose(listening.Split(' '), 50051, () => "machine.example")?.AbsoluteUri);

    [Fact]
    public void A_wildcard_becomes_the_machine_s_address_and_is_preferred_to_loopback() =>
        Assert.All([IPAddress.Any, IPAddress.IPv6Any], wildcard =>
            Assert.Equal(
                new Uri("https://machine.example:8443/"),
                Registration.Choose(
                    [
                        $"http://{new IPEndPoint(wildcard, 50051)}",
                        "http://127.0.0.1:8081",
                        $"https://{new IPEndPoint(wildcard, 8443)}",
                    ],
                    50051,
                    () => "machine.example"
                )
            )
        );

    [Theory]
    [InlineData(true, "http://127.0.0.1:1/", true)]
    [InlineData(false, "http://127.0.0.1:1/", false)]
    [InlineData(false, "http://localhost:1/", false)]
    [InlineData(false, "http://engine.example:1/", true)]
    [InlineData(true, "file:///engine", false)]
    public void A_loopback_address_is_reachable_only_on_its_machine(bool isLocal, string address, bool isReachable)
    {
        var name = isLocal ? Heartbeat.OwnName : $"not-{Heartbeat.OwnName}";
        var heartbeat = new Heartbeat(name, "1", default, []) { Address = address };
        Assert.Equal(isReachable, heartbeat.ReachableAddress() is not null);
    }
}
