namespace Pipeline.Operations.Doctor;

/// <summary>A problem as one host reports it. <see cref="FindingGroup"/> combines those with the same cause.</summary>
/// <param name="Fix">What the operator should do.</param>
/// <param name="Cause">One of <see cref="Causes"/>.</param>
/// <param name="Subject">The server, consumer or other thing that the cause applies to, or empty.</param>
sealed record Finding(string Host, string What, string Fix, string Cause = Causes.Other, string Subject = "")
{
    /// <summary>The name of the processor that it is about, if that is known.</summary>
    public string? Processor { get; init; }
}
