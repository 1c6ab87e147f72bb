// Sends three events to the Ingest at INGEST_URL, with the key in PIPELINE_API_KEY if it is set.
// docs/send/http.md has the commands that run it.
using Pipeline.Contracts.Client;
using Pipeline.Contracts.Events;

var address = new Uri(Environment.GetEnvironmentVariable("INGEST_URL") ?? "http://localhost:8080");
var producer = new PipelineProducer(address, Environment.GetEnvironmentVariable("PIPELINE_API_KEY"));

var result = await producer.SendAsync([Created("box", 5000), Created("box", 3000), Created("polygon", 12000)]);

Console.WriteLine($"{result.Accepted} accepted, {result.Rejected.Count} rejected, {result.Unsent.Count} unsent");
foreach (var rejected in result.Rejected)
    Console.Error.WriteLine($"{rejected.Event.EventId}: {rejected.Reason}: {rejected.Detail}");

// A real application keeps the unsent events and sends them again later. Their ids prevent duplicates.
if (result.Error is not null)
    Console.Error.WriteLine(result.Error);
return result.Rejected.Count + result.Unsent.Count == 0 ? 0 : 1;

static PipelineEvent Created(string shape, int durationMs) =>
    new()
    {
        Type = EventType.Annotation,
        Timestamp = DateTimeOffset.UtcNow,
        UserId = "ada",
        ProjectId = "streets",
        Data = new()
        {
            ["type"] = "create",
            ["annotationType"] = shape,
            ["duration"] = durationMs,
            ["success"] = true,
        },
    };
