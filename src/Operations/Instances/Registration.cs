using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Pipeline.Operations.Discovery;

namespace Pipeline.Operations.Instances;

/// <summary>Works out the address and the weight that this process registers.</summary>
sealed class Registration(DiscoveryOptions options, IServer server, IHostApplicationLifetime lifetime)
{
    /// <summary>The server's addresses are unknown before it listens.</summary>
    public bool IsListening => lifetime.ApplicationStarted.IsCancellationRequested;

    public int Weight => options.Weight;

    /// <param name="grpcPort">A port that doesn't serve HTTP/1.1.</param>
    /// <returns>Null if the process listens only on Unix sockets.</returns>
    public string? FindAddress(int? grpcPort) =>
        (
            DiscoveryOptions.ParseUrl(options.Address)
            ?? Choose(server.Features.Get<IServerAddressesFeature>()?.Addresses ?? [], grpcPort, MachineAddress)
        )?.AbsoluteUri;

    /// <summary>Prefers an address that other machines can reach.</summary>
    public static Uri? Choose(IEnumerable<string> listening, int? grpcPort, Func<string> machineAddress) =>
        listening
            .Select(BindingAddress.Parse)
            .Where(a => !a.IsUnixPipe && !a.IsNamedPipe && a.Port != grpcPort)
            .Select(a =>
                new UriBuilder(
                    a.Scheme,
                    a.Host is "0.0.0.0" or "[::]" or "*" or "+" ? machineAddress() : a.Host,
                    a.Port
                ).Uri
            )
            .MinBy(url => url.IsLoopback);

    /// <summary>Prefers IPv4, and an interface with a gateway to a bridge for containers.</summary>
    static string MachineAddress()
    {
        try
        {
            return (
                from network in NetworkInterface.GetAllNetworkInterfaces()
                where network.OperationalStatus != OperationalStatus.Down
                let properties = network.GetIPProperties()
                from address in properties.UnicastAddresses.Select(unicast => unicast.Address)
                where !IPAddress.IsLoopback(address) && !address.IsIPv6LinkLocal
                orderby address.AddressFamily != AddressFamily.InterNetwork, properties.GatewayAddresses.Count == 0
                select $"{address}"
            ).FirstOrDefault("127.0.0.1");
        }
        catch (NetworkInformationException)
        {
            // A sandbox may forbid listing the interfaces.
            return Dns.GetHostName();
        }
    }
}
