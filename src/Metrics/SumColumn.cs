using System.Reflection;

namespace Pipeline.Metrics;

/// <summary>
/// The SQL type of a sum in table <c>activity</c>. Nullable columns store 0 as NULL, which takes no space.
/// </summary>
enum SumType
{
    /// <summary><c>integer</c>.</summary>
    Int,

    /// <summary><c>bigint</c>.</summary>
    BigInt,

    /// <summary><c>bigint NOT NULL</c>.</summary>
    RequiredBigInt,
}

/// <summary>
/// What a sum is counted from. The diff of a partial replay compares only sums of <see cref="Event"/>, because the
/// others can depend on events that the replay lacks.
/// </summary>
enum SumSource
{
    /// <summary>Each event alone.</summary>
    Event,

    /// <summary>The durations of completions.</summary>
    CompletionTime,

    /// <summary>The state of an object or a task. An erasure adjusts these sums instead of recounting them.</summary>
    ObjectOrTask,
}

/// <summary>Declares a property as a column of table <c>activity</c>.</summary>
[AttributeUsage(AttributeTargets.Property)]
sealed class StoredAttribute(SumType type, SumSource source = SumSource.Event) : Attribute
{
    public SumType Type => type;

    public SumSource Source => source;
}

/// <summary>
/// Declares a column of <c>activity_days</c> that totals a sum of <c>activity</c> for one event type.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
sealed class OfEventTypeAttribute(EventType type, string property) : Attribute
{
    public EventType Type => type;

    public string Property => property;
}

/// <summary>A sum of <typeparamref name="T"/> and its column.</summary>
sealed class SumColumn<T>(PropertyInfo property)
{
    readonly Action<T, long> _set = property.SetMethod!.CreateDelegate<Action<T, long>>();

    public string Name { get; } = SumColumn.NameOf(property.Name);

    public Func<T, long> Get { get; } = property.GetMethod!.CreateDelegate<Func<T, long>>();

    /// <summary>Null if table <c>activity</c> has no such column.</summary>
    public StoredAttribute? Stored { get; } = property.GetCustomAttribute<StoredAttribute>();

    public OfEventTypeAttribute? OfEventType { get; } = property.GetCustomAttribute<OfEventTypeAttribute>();

    public void Add(T sums, long value) => _set(sums, Get(sums) + value);
}

/// <summary>Lists the columns that <see cref="StoredSums"/> and its subclasses declare.</summary>
static class SumColumn
{
    /// <summary>The sums of table <c>activity</c>.</summary>
    public static readonly SumColumn<ActivitySums>[] Activity = SumsOf<ActivitySums>();

    /// <summary>Every sum that a metric can use.</summary>
    public static readonly SumColumn<WorkSums>[] Work = SumsOf<WorkSums>();

    /// <summary>The sums of table <c>activity_days</c>.</summary>
    public static readonly SumColumn<WorkSums>[] Daily =
    [
        .. Work.Where(c => c.Stored is not null || c.OfEventType is not null),
    ];

    /// <summary>The histograms of both tables.</summary>
    public static readonly (string Name, Func<WorkSums, LogLinearHistogram> Get)[] Histograms =
    [
        .. PropertiesOf<WorkSums, LogLinearHistogram>()
            .Select(p => (NameOf(p.Name), p.GetMethod!.CreateDelegate<Func<WorkSums, LogLinearHistogram>>())),
    ];

    public static string NameOf(string property) => JsonNamingPolicy.SnakeCaseLower.ConvertName(property);

    static SumColumn<T>[] SumsOf<T>() =>
        [.. PropertiesOf<T, long>().Where(p => p.CanWrite).Select(p => new SumColumn<T>(p))];

    static IEnumerable<PropertyInfo> PropertiesOf<T, TValue>() =>
        typeof(T).GetProperties().Where(p => p.PropertyType == typeof(TValue)).OrderBy(p => p.MetadataToken);
}
