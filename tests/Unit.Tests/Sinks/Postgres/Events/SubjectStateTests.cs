using Pipeline.Contracts.Events;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Subjects;

namespace Pipeline.Unit.Tests.Sinks.Postgres.Events;

/// <summary>
/// The state of objects and annotation tasks doesn't depend on the order in which their events arrive.
/// </summary>
public sealed class SubjectStateTests
{
    const int Rounds = 300;

    static readonly string[] Users = ["a", "ａ", "😀"];
    static readonly EventAction[] OnObjects =
    [
        EventAction.Create,
        EventAction.Complete,
        EventAction.Save,
        EventAction.Update,
        EventAction.Modify,
        EventAction.Delete,
    ];
    static readonly EventAction[] OnTasks = [EventAction.Submit, EventAction.Complete, EventAction.Modify];

    [Fact]
    public void Object_state_does_not_depend_on_event_order()
    {
        var random = CurrentTest.NewRandom();
        for (var round = 0; round < Rounds; round++)
        {
            var rows = Rows(random, OnObjects, EventType.Annotation).Where(ObjectState.IsAffectedBy).ToArray();
            var state = State(rows);
            random.Shuffle(rows);
            Assert.Equal(state, State(rows));
            Assert.Equal(
                (
                    First(rows, r => r.Success && r.Action == EventAction.Create),
                    First(rows, r => r.Success && r.Action is EventAction.Create or EventAction.Complete),
                    First(rows, r => r.Success && r.Action == EventAction.Delete),
                    First(rows, r => r.Success && r.Action == EventAction.Save),
                    rows.Where(r => r.Action is EventAction.Update or EventAction.Modify or EventAction.Delete)
                        .Max(r => (long?)r.OccurredAtUs)
                ),
                state
            );
        }

        static (FirstEvent?, FirstEvent?, FirstEvent?, FirstEvent?, long?) State(EventRow[] rows)
        {
            var state = new ObjectState();
            foreach (var row in rows)
                state.Add(row);
            return (state.Created, state.Completed, state.Deleted, state.Saved, state.ChangedUs);
        }
    }

    [Fact]
    public void Task_state_does_not_depend_on_event_order()
    {
        var random = CurrentTest.NewRandom();
        for (var round = 0; round < Rounds; round++)
        {
            var rows = Rows(random, OnTasks, EventType.TaskStatus).Where(TaskSubjectState.IsAffectedBy).ToArray();
            var state = State(rows);
            random.Shuffle(rows);
            Assert.Equal(state, State(rows));
            Assert.Equal(
                (
                    First(rows, r => r.Action == EventAction.Submit),
                    First(rows, r => r.Action is EventAction.Submit or EventAction.Complete),
                    rows.Count(r => r.Action == EventAction.Submit),
                    rows.Where(r => r.Action == EventAction.Modify).Max(r => (long?)r.OccurredAtUs)
                ),
                state
            );
        }

        static (FirstEvent?, FirstEvent?, int, long?) State(EventRow[] rows)
        {
            var state = new TaskSubjectState();
            foreach (var row in rows)
                state.Add(row);
            return (state.Submitted, state.Finished, state.SubmitCount, state.ModifiedUs);
        }
    }

    /// <summary>Orders by time, then by the UTF-8 bytes of the user id, then by the bytes of the event id.</summary>
    static FirstEvent? First(IEnumerable<EventRow> rows, Func<EventRow, bool> counts) =>
        rows.Where(counts)
            .OrderBy(r => r.OccurredAtUs)
            .ThenBy(r => Convert.ToHexString(System.Text.Encoding.UTF8.GetBytes(r.UserId)), StringComparer.Ordinal)
            .ThenBy(r => Convert.ToHexString(r.EventId.ToByteArray(bigEndian: true)), StringComparer.Ordinal)
            .Select(FirstEvent.FromRow)
            .FirstOrDefault();

    /// <summary>Uses few distinct times, users and ids, so that ties are frequent.</summary>
    static List<EventRow> Rows(Random random, EventAction[] actions, EventType type) =>
        [
            .. Enumerable
                .Range(0, random.Next(0, 12))
                .Select(i => new EventRow
                {
                    Offset = i,
                    EventId = new Guid(random.Next(3) - 1, (short)i, 0, 0, 0, 0, 0, 0, 0, 0, (byte)i),
                    Type = type,
                    OccurredAtUs = random.Next(4),
                    ReceivedAtUs = 0,
                    LoggedAtUs = 0,
                    Tenant = "default",
                    UserId = Users[random.Next(Users.Length)],
                    ProjectId = "p",
                    Action = actions[random.Next(actions.Length)],
                    Success = random.Next(3) > 0,
                    ObjectId = "o",
                    TaskId = "t",
                    Source = (ObjectSource)random.Next(4),
                    Value = default,
                }),
        ];
}
