using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Containers;

namespace Pipeline.Support;

/// <summary>A server that starts in a container when its address is first read.</summary>
sealed class ServerContainer : IAsyncDisposable
{
    /// <summary>The first start fetches the image.</summary>
    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    readonly Func<IContainer> _build;
    readonly Lazy<string?> _address;
    IContainer? _container;

    public ServerContainer(Func<IContainer> build, Func<IContainer, string> address)
    {
        _build = build;
        // Tests read addresses in constructors and initializers, which can't await. A failed start is cached too, so
        // that every test that needs the server fails immediately.
        _address = new(() => Task.Run(StartAsync).GetAwaiter().GetResult() ? address(_container!) : null);
    }

    /// <summary>Null if no container engine is available.</summary>
    public string? Address => _address.Value;

    async Task<bool> StartAsync()
    {
        try
        {
            _container = _build();
        }
        catch (DockerUnavailableException)
        {
            return false;
        }
        using var deadline = new CancellationTokenSource(Deadline);
        await _container.StartAsync(deadline.Token);
        return true;
    }

    public async ValueTask DisposeAsync()
    {
        if (_container is not null)
            await _container.DisposeAsync();
    }
}
