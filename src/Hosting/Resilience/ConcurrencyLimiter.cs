namespace Pipeline.Hosting.Resilience;

/// <summary>
/// Grants permits in FIFO order. An exclusive permit is granted only when no other permit is held, and blocks all
/// others until it is released.
/// </summary>
sealed class ConcurrencyLimiter
{
    readonly Func<int> _getLimit;
    readonly Lock _sync = new();
    readonly LinkedList<(bool IsExclusive, TaskCompletionSource Entered)> _waiters = [];
    int _heldPermits;
    bool _isExclusive;

    public ConcurrencyLimiter(int max)
        : this(() => max) { }

    /// <param name="getLimit">
    /// Returns the current limit. An increase takes effect when the next permit is released.
    /// </param>
    public ConcurrencyLimiter(Func<int> getLimit) => _getLimit = getLimit;

    /// <summary>Waits for a permit. Dispose the result to release it.</summary>
    public async Task<Permit> AcquireAsync(bool exclusive, CancellationToken cancellationToken)
    {
        LinkedListNode<(bool, TaskCompletionSource Entered)> node;
        lock (_sync)
        {
            if (_waiters.Count == 0 && TryAcquire(exclusive))
                return new Permit(this);
            node = _waiters.AddLast(
                (exclusive, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))
            );
        }
        try
        {
            // Task.WaitAsync would go through the thread pool, whose scheduling the simulator can't control.
            using (
                cancellationToken.UnsafeRegister(
                    static (entered, token) => ((TaskCompletionSource)entered!).TrySetCanceled(token),
                    node.Value.Entered
                )
            )
                await node.Value.Entered.Task;
        }
        catch (OperationCanceledException)
        {
            CancelWait(node!);
            throw;
        }
        return new Permit(this);
    }

    /// <summary>A permit, which must be disposed exactly once.</summary>
    public readonly struct Permit(ConcurrencyLimiter limiter) : IDisposable
    {
        public void Dispose() => limiter.Release();
    }

    bool TryAcquire(bool exclusive)
    {
        if (_isExclusive || _heldPermits >= (exclusive ? 1 : _getLimit()))
            return false;
        _heldPermits++;
        _isExclusive = exclusive;
        return true;
    }

    void Release()
    {
        lock (_sync)
        {
            _heldPermits--;
            _isExclusive = false;
            AdmitWaiters();
        }
    }

    void CancelWait(LinkedListNode<(bool, TaskCompletionSource Entered)> node)
    {
        lock (_sync)
        {
            if (node.List is null)
            {
                // The permit was granted just as the wait was canceled, so release it.
                _heldPermits--;
                _isExclusive = false;
            }
            else
            {
                _waiters.Remove(node);
            }
            AdmitWaiters();
        }
    }

    void AdmitWaiters()
    {
        while (_waiters.First is { } next && TryAcquire(next.Value.IsExclusive))
        {
            _waiters.RemoveFirst();
            next.Value.Entered.TrySetResult();
        }
    }
}
