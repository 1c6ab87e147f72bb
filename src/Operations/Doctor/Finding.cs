using System.Text.Json.Serialization;

namespace Pipeline.Operations.Doctor;

/// <summary>A problem as one host reports it.</summary>
/// <param name="Host">ingest, processors, instances, or a server such as kafka.</param>
/// <param name="Fix">The action that the operator should take.</param>
/// <param name="Cause">A stable code for the kind of problem, such as server_down.</param>
/// <param name="Subject">What the cause applies to, such as influxdb. It may be empty.</param>
/// <param name="Processor">The name of the processor that the finding is about, or null.</param>
sealed record Finding(
    string Host,
    [property: JsonPropertyName("finding")] string What,
    string Fix,
    Cause Cause = Cause.Other,
    string Subject = "",
    string? Processor = null
);
