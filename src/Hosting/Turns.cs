namespace Pipeline.Hosting;

/// <summary>A public wrapper of <see cref="ConcurrencyLimiter"/>, kept for API compatibility.</summary>
public sealed class Turns(int max)
{
    readonly ConcurrencyLimiter _limiter = new(max);

    public async Task<Turn> TakeAsync(bool alone, CancellationToken stop)
    {
        await _limiter.AcquireAsync(exclusive: alone, stop);
        return new Turn(this);
    }

    public readonly struct Turn(Turns turns) : IDisposable
    {
        public void Dispose() => new ConcurrencyLimiter.Permit(turns._limiter).Dispose();
    }
}
