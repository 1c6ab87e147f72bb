namespace Pipeline.Oracle;

/// <summary>
/// The expected metrics of the day for one tool or annotation type, computed by hand. Time metrics are unavailable with
/// these filters.
/// </summary>
public static partial class HandMadeDay
{
    /// <summary>The tool <c>wand</c> in alpha: bo creates and saves o4, and anna modifies it.</summary>
    public static ExpectedMetrics AlphaByWand =>
        WithoutTime with
        {
            TotalAnnotations = 3,
            TotalTime = 12_250,
            AvgAnnotationTime = 12_250m / 3,
            AnnotationsCompleted = 1,
            NetAnnotations = 1,
            TimePerObjectP50Ms = 12_000,
            TimePerObjectP90Ms = 12_000,
            TimePerObjectMeanMs = 12_000,
            SuccessRate = 1,
            SaveSuccessRate = 1,
            UndoRate = 0,
            ReworkRate = 1,
            AssistRate = 1,
            AssistEditRate = 1,
            Events = 3,
        };

    /// <summary>Polygons in alpha: anna's completion without an object, and the three events of o4.</summary>
    public static ExpectedMetrics AlphaPolygons =>
        WithoutTime with
        {
            TotalAnnotations = 4,
            TotalTime = 16_250,
            AvgAnnotationTime = 16_250m / 4,
            AnnotationsCompleted = 2,
            NetAnnotations = 1,
            // 4000, 12000.
            TimePerObjectP50Ms = 8000,
            TimePerObjectP90Ms = 11_200,
            TimePerObjectMeanMs = 8000,
            SuccessRate = 1,
            SaveSuccessRate = 1,
            UndoRate = 0,
            ReworkRate = 1,
            AssistRate = 1,
            AssistEditRate = 1,
            Events = 4,
        };

    /// <summary>The tool <c>pen</c> in beta, which only the metadata of anna's batches specifies.</summary>
    public static ExpectedMetrics BetaByPen =>
        WithoutTime with
        {
            TotalAnnotations = 3,
            TotalTime = 8000,
            AvgAnnotationTime = 8000m / 3,
            AnnotationsCompleted = 1,
            NetAnnotations = 1,
            TimePerObjectP50Ms = 6000,
            TimePerObjectP90Ms = 6000,
            TimePerObjectMeanMs = 6000,
            SuccessRate = 1,
            SaveSuccessRate = 1,
            UndoRate = 0,
            ReworkRate = 0,
            AssistRate = 1,
            AssistEditRate = 1,
            FpsP5 = 30,
            FpsP50 = 30,
            Events = 4,
        };

    static ExpectedMetrics WithoutTime =>
        new()
        {
            ActiveTimeS = null,
            SessionTimeS = null,
            Sessions = null,
            IdleTimeS = null,
            IdleRatio = null,
            ActiveUsers = null,
            TasksTimed = null,
            ReviewsTimed = null,
        };
}
