using Pipeline.Features.Imports.Labels;
using Pipeline.Features.Imports.Notes;
using Pipeline.Features.Imports.Pending;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.Imports.Spreadsheets.History;
using Pipeline.Features.Imports.Undo;
using Pipeline.Features.Imports.Uploads;
using Pipeline.Features.Imports.Uploads.Api;
using Pipeline.Features.Imports.Uploads.Earlier;
using Pipeline.Features.Imports.Uploads.Entries;
using Pipeline.Features.Imports.Uploads.Uncounted;
using Pipeline.Operations.Audit;
using Pipeline.Operations.Replays.Points;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features.Imports;

/// <summary>Files, webhooks, corrections and undo. See docs/import/files.md.</summary>
static class ImportsFeature
{
    public static IDataStep[] Steps => [new UndoRestore()];

    /// <summary>The host must also register an <see cref="IImportPublisher"/>.</summary>
    public static void AddImports(this IServiceCollection services)
    {
        services
            .AddSingleton<UndoRequests>()
            .AddSingleton<UploadStore>()
            .AddSingleton<RememberedSettings>()
            .AddSingleton<UploadRunner>()
            .AddSingleton<UploadReplacer>()
            .AddSingleton<ImportLock>()
            .AddSingleton<Uploads.Held.HeldRowCounter>()
            .AddSingleton<UncountedStore>()
            .AddSingleton<UncountedWriter>()
            .AddSingleton<EntryStore>()
            .AddSingleton<CorrectedRowStore>()
            .AddSingleton<EntryWriter>()
            .AddSingleton<EarlierWork>()
            .AddSingleton<CorrectionAccess>();
        services
            .AddSingleton<LabelHistory>()
            .AddSingleton<RatedQuestionStore>()
            .AddSingleton<LabelSources>()
            .AddHostedService(p => p.GetRequiredService<LabelSources>());
        services
            .AddSingleton<StorageWait>()
            .AddSingleton<StoredEventIds>()
            .AddSingleton<DurationLimit>()
            .AddSingleton<FileOnlyRunner>()
            .AddSingleton<ImportNoteStore>()
            .AddSingleton<EarlierTableImports>()
            .AddSingleton<PendingBatchStore>()
            .AddSingleton<ImportDelivery>()
            .AddSingleton<DefaultZones>()
            .AddSingleton<ImportRunner>()
            .AddSingleton<ImportRequestHandler>()
            .AddSingleton<PendingBatchWorker>()
            .AddHostedService(p => p.GetRequiredService<PendingBatchWorker>());
    }

    public static void MapImports(this FeatureRoutes routes)
    {
        routes
            .Api.MapGroup("")
            .Needs(Scope.Events)
            .MapImporters(ActivatorUtilities.CreateInstance<AuditFilter>(routes.Services));
        if (routes.ServesLeads)
            routes.Audited.MapUploads(ActivatorUtilities.CreateInstance<ReadAuditFilter>(routes.Services));
    }

    /// <summary>For a process that writes events to PostgreSQL.</summary>
    public static void AddImportWorkers(this IServiceCollection services)
    {
        // There is no command timeout, because an undo may scan all events. That can take long, but holds no locks.
        services.AddSessions(UndoWorker.Sessions, commandTimeout: 0);
        services.AddHostedService<UndoWorker>();
    }

    /// <summary>For a process that writes points to InfluxDB.</summary>
    public static void AddPointUndo(this IServiceCollection services) =>
        services.AddSingleton<IPointCorrection, PointUndo>();
}
