namespace Pipeline.Features.Tests.Pay.Statements;

/// <summary>
/// Computes pay slot by slot from the definitions in docs/team/pay.md. It shares no code with the product.
/// </summary>
sealed class PayModel
{
    public const string Tracked = "tracked",
        Clocked = "clocked",
        DateOnly = "date";

    /// <param name="Kind">A kind of time, or a unit that is counted.</param>
    public sealed record Work(
        string Kind,
        string User,
        string Project,
        DateTime At,
        int Seconds = 10,
        string? Import = null
    );

    public List<Work> Works { get; } = [];

    public Dictionary<(string User, string Project, DateTime From), (string Unit, decimal? Amount)> Rates { get; } = [];

    public Dictionary<string, string> Merges { get; } = [];

    public string PersonOf(string user) => Merges.TryGetValue(user, out var into) ? PersonOf(into) : user;

    /// <returns>"person project unit rate: quantity amount" for each priced line.</returns>
    public IEnumerable<string> Due(DateTime start, DateTime end, TimeZoneInfo zone) =>
        from person in Works.GroupBy(work => PersonOf(work.User))
        from item in Items(person, (project, at) => RateOf(person.Key, project, at, zone))
        let rate = RateOf(person.Key, item.Project, item.At, zone)
        where item.At >= start && item.At < end && rate.Unit == item.Unit
        group item by (Person: person.Key, item.Project, rate.Unit, rate.Amount) into line
        let isTime = line.Key.Unit == "hour"
        let cents = Math.Floor((line.Count() * line.Key.Amount!.Value * 100 / (isTime ? 360 : 1)) + 0.5m)
        select $"{line.Key.Person} {line.Key.Project} {line.Key.Unit} {line.Key.Amount:0.###}: {line.Count() * (isTime ? 10 : 1)} {cents / 100:0.##}";

    (string? Unit, decimal? Amount) RateOf(string person, string project, DateTime at, TimeZoneInfo zone)
    {
        var local = TimeZoneInfo.ConvertTimeFromUtc(at, zone);
        return new[] { (person, project), (person, ""), ("", project), ("", "") }
            .Select(level =>
                Rates
                    .Where(r => (r.Key.User, r.Key.Project) == level && r.Key.From <= local)
                    .OrderBy(r => r.Key.From)
                    .LastOrDefault()
                    .Value
            )
            .FirstOrDefault(rate => rate.Amount is not null);
    }

    /// <summary>Returns one item for each paid slot and for each counted unit.</summary>
    static IEnumerable<(string Unit, string Project, DateTime At)> Items(
        IEnumerable<Work> works,
        Func<string, DateTime, (string? Unit, decimal? Amount)> rateOf
    )
    {
        var active = Slots(Tracked).GroupBy(slot => slot.Project).SelectMany(project => Bridged(project));
        var shared =
            from slot in Bridged(active).Concat(Slots(Clocked))
            let rate = rateOf(slot.Project, slot.At)
            orderby rate.Unit == "hour" ? rate.Amount : null descending, rate.Unit is null, slot.Project
            group slot by slot.At into overlapping
            select overlapping.First();
        return shared
            .Concat(Slots(DateOnly))
            .Select(slot => ("hour", slot.Project, slot.At))
            .Concat(works.Select(work => (work.Kind, work.Project, work.At)));

        IEnumerable<(string Project, DateTime At)> Slots(string kind) =>
            from work in works
            where work.Kind == kind
            from i in Enumerable.Range(0, work.Seconds / 10)
            select (work.Project, work.At.AddSeconds(i * 10));
    }

    static IEnumerable<(string Project, DateTime At)> Bridged(IEnumerable<(string Project, DateTime At)> slots)
    {
        var occupied = slots.Select(slot => slot.At).ToHashSet();
        return from slot in slots
            let next = Enumerable.Range(1, 10).FirstOrDefault(i => occupied.Contains(slot.At.AddSeconds(i * 10)), 1)
            from i in Enumerable.Range(0, next)
            select (slot.Project, slot.At.AddSeconds(i * 10));
    }
}
