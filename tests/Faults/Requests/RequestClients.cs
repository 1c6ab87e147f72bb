using System.Net;
using System.Net.Http.Headers;
using Pipeline.Contracts;
using Pipeline.Faults.Harness;

namespace Pipeline.Faults.Requests;

/// <summary>
/// Clients that submit jobs to Ingest's <c>compute</c> endpoint at a steady rate. Most resend a job until they get a
/// definite response. Some accepted jobs are cancelled, and some ids are reused.
/// </summary>
sealed class RequestClients(Func<Uri?> ingest, RequestLedger ledger, RequestShape shape, Random random) : IDisposable
{
    const int InFlightMax = 200;
    static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(15),
        ResendPause = TimeSpan.FromMilliseconds(400);

    readonly HttpClient _http = new(new ConnectErrors(new SocketsHttpHandler())) { Timeout = ResponseTimeout };
    readonly RequestTraffic _traffic = new(random, shape);
    readonly List<Task> _inFlight = [];
    readonly CancellationTokenSource _giveUp = new();

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / shape.HttpPerSecond));
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken))
            {
                _inFlight.RemoveAll(t => t.IsCompletedSuccessfully);
                if (_inFlight.Count < InFlightMax)
                    _inFlight.Add(SendAsync(NextPlan()));
            }
        }
        catch (OperationCanceledException)
        {
            // The load was stopped.
        }
    }

    /// <summary>
    /// Waits for the requests in flight. Retries stop after the timeout, and those outcomes stay unknown.
    /// </summary>
    public async Task SettleAsync(TimeSpan timeout)
    {
        _giveUp.CancelAfter(timeout);
        await Task.WhenAll(_inFlight);
    }

    /// <summary>All random choices for one job. They are made on one thread, so that a seed reproduces them.</summary>
    /// <param name="FollowUp">A job with the same id, which is sent after this one is accepted.</param>
    sealed record Plan(SentJob Job, bool Twice, bool Resends, bool Cancels, SentJob? FollowUp);

    Plan NextPlan()
    {
        var job = ledger.Register(_traffic.Next(byHttp: true));
        var conflicting =
            job.Expected.End != ExpectedEnd.Rejected && random.NextDouble() < shape.ConflictShare
                ? ledger.Register(_traffic.Conflicting(job, byHttp: true))
                : null;
        return new Plan(
            job,
            random.NextDouble() < shape.DuplicateShare,
            random.NextDouble() < shape.ResendShare,
            random.NextDouble() < shape.CancelShare,
            conflicting
        );
    }

    async Task SendAsync(Plan plan)
    {
        var outcome = plan.Twice
            ? Combine(await Task.WhenAll(PostAsync(plan.Job), PostAsync(plan.Job)))
            : await PostAsync(plan.Job);
        while (outcome == SendOutcome.Unknown && plan.Resends && !_giveUp.IsCancellationRequested)
        {
            await Task.Delay(ResendPause);
            outcome = await PostAsync(plan.Job);
        }
        if (outcome != SendOutcome.Accepted)
            return;
        if (plan.Cancels)
            ledger.Cancel(plan.Job, await CancelAsync(plan.Job));
        if (plan.FollowUp is { } other)
            await PostAsync(other);
    }

    static SendOutcome Combine(SendOutcome[] outcome) =>
        outcome.Contains(SendOutcome.Accepted) ? SendOutcome.Accepted
        : outcome.Contains(SendOutcome.Unknown) ? SendOutcome.Unknown
        : SendOutcome.Rejected;

    async Task<SendOutcome> PostAsync(SentJob job)
    {
        using var content = new ByteArrayContent(job.Bytes)
        {
            Headers = { ContentType = new MediaTypeHeaderValue("application/json") },
        };
        var outcome = await RequestAsync(HttpMethod.Post, "api/v1/compute", content) switch
        {
            HttpStatusCode.Accepted => SendOutcome.Accepted,
            HttpStatusCode.BadRequest or HttpStatusCode.Conflict => SendOutcome.Rejected,
            _ => SendOutcome.Unknown,
        };
        ledger.Attempts.Write(job.Mark, outcome);
        return outcome;
    }

    async Task<CancelResponse> CancelAsync(SentJob job) =>
        await RequestAsync(HttpMethod.Delete, $"api/v1/task/{job.Id}") switch
        {
            HttpStatusCode.OK => CancelResponse.Cancelled,
            HttpStatusCode.Conflict => CancelResponse.TooLate,
            HttpStatusCode.NotFound => CancelResponse.Missing,
            _ => CancelResponse.Unknown,
        };

    /// <returns>Null if there was no response.</returns>
    async Task<HttpStatusCode?> RequestAsync(HttpMethod method, string path, HttpContent? content = null)
    {
        try
        {
            using var request = new HttpRequestMessage(
                method,
                new Uri(ingest() ?? throw new HttpRequestException("no host"), path)
            )
            {
                Content = content,
            };
            using var response = await _http.SendAsync(request);
            return response.StatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or IOException)
        {
            return null;
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        _giveUp.Dispose();
    }
}
