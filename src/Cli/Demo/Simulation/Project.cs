using System.Text;

namespace Pipeline.Cli.Demo.Simulation;

/// <summary>A kind of annotation, and the median time that a proficient user takes for one object.</summary>
sealed record AnnotationKind(string Text, double MedianMs)
{
    public byte[] Name { get; } = Encoding.ASCII.GetBytes(Text);
}

/// <summary>An annotation application, which events name in their <c>tool</c> field.</summary>
/// <param name="EditingTools">The values for <c>data.tool</c> in <c>tool_efficiency</c> events.</param>
/// <param name="LoadMs">The median time to load an item.</param>
sealed record AnnotationTool(string Text, byte[][] EditingTools, AnnotationKind[] Kinds, bool HasFrames, double LoadMs)
{
    static readonly AnnotationKind Box = new("box", 6000),
        Polygon = new("polygon", 17_000),
        Segmentation = new("segmentation", 26_000),
        Keypoint = new("keypoint", 4500),
        Cuboid = new("cuboid", 19_000),
        Track = new("track", 14_000),
        Span = new("span", 5000),
        Classification = new("classification", 2500);

    public static readonly AnnotationTool[] All =
    [
        new(
            "image-tool",
            ToBytes("box", "polygon", "brush", "magic_wand", "select"),
            [Box, Polygon, Segmentation, Keypoint],
            HasFrames: false,
            LoadMs: 900
        ),
        new(
            "pc-tool",
            ToBytes("cuboid", "brush", "ruler", "select"),
            [Cuboid, Segmentation],
            HasFrames: true,
            LoadMs: 3800
        ),
        new(
            "video-tool",
            ToBytes("box", "track", "interpolate", "select"),
            [Box, Track, Keypoint],
            HasFrames: true,
            LoadMs: 2600
        ),
        new("text-tool", ToBytes("span", "label", "search"), [Span, Classification], HasFrames: false, LoadMs: 350),
    ];

    public byte[] Name { get; } = Encoding.ASCII.GetBytes(Text);

    static byte[][] ToBytes(params string[] names) => [.. names.Select(Encoding.ASCII.GetBytes)];
}

/// <summary>A simulated project, with its tools, annotation kinds and review queue.</summary>
sealed class Project
{
    /// <summary>If the review queue is full, its oldest task is removed without a review.</summary>
    const int MaxReviewQueueLength = 500;

    static readonly string[] Subjects =
    [
        "street",
        "harbour",
        "orchard",
        "warehouse",
        "railway",
        "clinic",
        "retail",
        "wildlife",
        "airport",
        "satellite",
        "mining",
        "newswire",
    ];
    static readonly string[] Stages = ["pilot", "training", "validation", "relabel", "night", "rain", "edge-cases"];

    readonly List<SimulatedTask> _reviewQueue = [];

    public Project(int seed, int number)
    {
        var rng = SeededRandom.Create(seed, RandomStream.Project, number);
        Name = Encoding.ASCII.GetBytes($"sim-{Subjects[number % Subjects.Length]}-{rng.Pick(Stages)}-{number + 1:000}");
        var first = number % AnnotationTool.All.Length;
        Tools = rng.NextBool(0.6)
            ? [AnnotationTool.All[first]]
            :
            [
                AnnotationTool.All[first],
                AnnotationTool.All[
                    (first + 1 + rng.NextInt(AnnotationTool.All.Length - 1)) % AnnotationTool.All.Length
                ],
            ];
        Kinds =
        [
            .. Tools.Select(tool =>
                tool.Kinds.Where((_, i) => i == number % tool.Kinds.Length || rng.NextBool(0.4)).ToArray()
            ),
        ];
        ObjectsPerTask = rng.Between(4, 14);
    }

    /// <summary>The project's id. The prefix <c>sim-</c> distinguishes simulated events from real ones.</summary>
    public byte[] Name { get; }

    public AnnotationTool[] Tools { get; }

    /// <summary>The project's annotation kinds, indexed like <see cref="Tools"/>.</summary>
    public AnnotationKind[][] Kinds { get; }

    public double ObjectsPerTask { get; }

    public void Submit(SimulatedTask task)
    {
        if (_reviewQueue.Count == MaxReviewQueueLength)
            _reviewQueue.RemoveAt(0);
        _reviewQueue.Add(task);
    }

    /// <summary>Removes and returns the first matching task in the review queue, or returns null.</summary>
    public SimulatedTask? TakeForReview(Predicate<SimulatedTask> match)
    {
        if (_reviewQueue.FindIndex(match) is not (>= 0 and var index))
            return null;
        var task = _reviewQueue[index];
        _reviewQueue.RemoveAt(index);
        return task;
    }
}

/// <summary>An annotation task. Its objects are numbered consecutively.</summary>
sealed class SimulatedTask(Annotator owner, Project project, int toolIndex, int number, int targetObjects)
{
    public Annotator Owner => owner;
    public Project Project => project;
    public AnnotationTool Tool => project.Tools[toolIndex];
    public AnnotationKind[] Kinds => project.Kinds[toolIndex];
    public int Number => number;
    public int FirstObject { get; } = owner.ObjectCount;

    /// <summary>The number of objects that complete the task.</summary>
    public int TargetObjects => targetObjects;

    public int ObjectCount { get; set; }
    public bool IsCompleted { get; set; }

    /// <summary>Whether the task was returned for corrections.</summary>
    public bool IsRework { get; set; }

    /// <summary>Whether the owner is working on the task. Only a running task can be paused.</summary>
    public bool IsRunning { get; set; }

    public bool IsPaused { get; set; }

    public long StartedAtMs { get; set; }

    /// <summary>
    /// The earliest time for the next review or rework. Users are simulated one at a time, so a reviewer could
    /// otherwise take a task that is submitted later that day.
    /// </summary>
    public long ReadyAtMs { get; set; }
}
