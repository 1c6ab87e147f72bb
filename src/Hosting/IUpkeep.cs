namespace Pipeline.Hosting;

/// <summary>
/// Marks a background maintenance service, such as a table cleanup. At shutdown, all such services are stopped
/// concurrently. .NET stops services in sequence, so one that waits for a hung database would delay the rest.
/// </summary>
public interface IUpkeep : IHostedService;
