namespace Pipeline.Hosting;

/// <summary>
/// A concurrency limiter that grants permits in FIFO order. An exclusive permit is granted only when no other permit is
/// held, and blocks all others until it is released.
/// </summary>
public sealed class Turns
{
    readonly Func<int> _max;
    readonly Lock _sync = new();
    readonly LinkedList<(bool Alone, TaskCompletionSource Entered)> _waiting = [];
    int _out;
    bool _alone;

    public Turns(int max)
        : this(() => max) { }

    /// <param name="max">Returns the current limit. An increase takes effect when the next permit is released.</param>
    internal Turns(Func<int> max) => _max = max;

    /// <summary>Waits for a permit. Dispose the result to release it.</summary>
    /// <param name="alone">Whether the permit is exclusive.</param>
    public async Task<Turn> TakeAsync(bool alone, CancellationToken stop)
    {
        LinkedListNode<(bool, TaskCompletionSource Entered)> node;
        lock (_sync)
        {
            if (_waiting.Count == 0 && TryEnter(alone))
                return new Turn(this);
            node = _waiting.AddLast(
                (alone, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))
            );
        }
        try
        {
            // Task.WaitAsync would go through the thread pool, whose scheduling the simulator can't control.
            using (
                stop.UnsafeRegister(
                    static (entered, token) => ((TaskCompletionSource)entered!).TrySetCanceled(token),
                    node.Value.Entered
                )
            )
                await node.Value.Entered.Task;
        }
        catch (OperationCanceledException)
        {
            GiveUp(node!);
            throw;
        }
        return new Turn(this);
    }

    /// <summary>A permit, which must be disposed exactly once.</summary>
    public readonly struct Turn(Turns turns) : IDisposable
    {
        public void Dispose() => turns.Leave();
    }

    bool TryEnter(bool alone)
    {
        if (_alone || _out >= (alone ? 1 : _max()))
            return false;
        _out++;
        _alone = alone;
        return true;
    }

    void Leave()
    {
        lock (_sync)
        {
            _out--;
            _alone = false;
            LetIn();
        }
    }

    void GiveUp(LinkedListNode<(bool, TaskCompletionSource Entered)> node)
    {
        lock (_sync)
        {
            if (node.List is null)
            {
                // The permit was granted just as the wait was canceled, so release it.
                _out--;
                _alone = false;
            }
            else
            {
                _waiting.Remove(node);
            }
            LetIn();
        }
    }

    void LetIn()
    {
        while (_waiting.First is { } next && TryEnter(next.Value.Alone))
        {
            _waiting.RemoveFirst();
            next.Value.Entered.TrySetResult();
        }
    }
}
