namespace Pipeline.Hosting.Workers;

/// <summary>
/// Marks a background maintenance service, such as a table cleanup. These services are stopped concurrently. By
/// default, .NET stops services in sequence, so a service that is blocked on the database would delay the rest.
/// </summary>
interface IUpkeep : IHostedService;
