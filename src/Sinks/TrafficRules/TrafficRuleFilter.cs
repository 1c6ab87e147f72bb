using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Sinks.TrafficRules;

/// <summary>Applies traffic rules to a batch, and removes the dropped and redirected events.</summary>
static class TrafficRuleFilter
{
    /// <param name="ranges">The rules that are active in the batch. The oldest matching rule wins.</param>
    public static void Apply(EventBatch batch, IReadOnlyList<TrafficRuleRange> ranges)
    {
        if (ranges.Count == 0)
            return;
        batch.Rules = ranges;
        batch.Events.RemoveAll(row =>
        {
            // The rule has let the original pass, and the repaired fields must not change that.
            if (row.IsRepaired)
                return false;
            var attributes = new EventAttributes(
                row.EventId,
                row.Tenant,
                row.UserId,
                row.ProjectId,
                row.Type,
                row.Tool
            );
            if (
                FindBlockingRule(ranges.Where(r => r.Contains(row.Offset)).Select(r => r.Rule), attributes)
                is not { } rule
            )
                return false;
            if (rule.Kind == TrafficRuleKind.Redirect)
                batch.DeadLetters.Add(
                    row.ToDeadLetter(
                        new EventFault(FaultReason.SwitchedOff),
                        $"Traffic rule {rule.Id} redirected this event.",
                        rule.Id
                    )
                );
            else
                batch.Dropped.Add(new DroppedEvent(row.Offset, row.Tenant, rule.Id));
            return true;
        });
    }

    /// <returns>The rule that keeps the event from being stored, or null.</returns>
    public static EventRule? FindBlockingRule(IEnumerable<EventRule> rules, EventAttributes attributes) =>
        rules.FirstOrDefault(r => r.Filter.Matches(attributes)) is { } first && !first.IsInSample(attributes.EventId)
            ? first
            : null;
}
