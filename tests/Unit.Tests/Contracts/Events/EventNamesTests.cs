using System.Text;
using Pipeline.Contracts.Events;

namespace Pipeline.Unit.Tests.Contracts.Events;

public sealed class EventNamesTests
{
    [Fact]
    public void Event_type_numbers_match_the_stored_values() =>
        Assert.Equal(
            [
                "annotation",
                "task_status",
                "tool_efficiency",
                "user_interaction",
                "performance",
                "error",
                "backend_computation",
                "label",
            ],
            Enumerable.Range(1, 8).Select(n => ((EventType)n).Name())
        );

    [Fact]
    public void Every_fault_reason_is_parsed_from_its_code_and_has_a_message()
    {
        foreach (var reason in Enum.GetValues<FaultReason>().Where(r => r != FaultReason.None))
        {
            var fault = new EventFault(reason);
            Assert.Equal(reason, EventFault.ReasonOf(fault.Code));
            Assert.Equal(reason.ToString(), fault.Code.Replace("_", "", StringComparison.Ordinal), ignoreCase: true);
            Assert.EndsWith(".", fault.Detail, StringComparison.Ordinal);
        }
        Assert.Equal(FaultReason.None, EventFault.ReasonOf("nonsense"));
    }

    [Fact]
    public void An_event_type_is_parsed_only_from_its_exact_name()
    {
        foreach (var type in Enum.GetValues<EventType>().Where(t => t != EventType.None))
        {
            Assert.Equal(type, EventTypes.Parse(Encoding.UTF8.GetBytes(type.Name())));
            Assert.Equal(EventType.None, EventTypes.Parse(Encoding.UTF8.GetBytes(type.Name().ToUpperInvariant())));
            Assert.Equal(EventType.None, EventTypes.Parse(Encoding.UTF8.GetBytes(type.Name()[1..])));
        }
        Assert.Equal(EventType.None, EventTypes.Parse([]));
        Assert.Throws<ArgumentOutOfRangeException>(() => EventType.None.Name());
    }

    [Fact]
    public void A_data_field_is_parsed_only_from_its_exact_name()
    {
        var fields = Enumerable.Range(0, DataFields.Count).Select(i => (DataField)i).ToList();
        Assert.Equal(fields, Enum.GetValues<DataField>().Where(f => f != DataField.Unknown).Order());
        foreach (var field in fields)
        {
            Assert.Equal(field, DataFields.Parse(Encoding.UTF8.GetBytes(field.Name())));
            Assert.Equal("data." + field.Name(), field.Path());
            Assert.Equal(DataField.Unknown, DataFields.Parse(Encoding.UTF8.GetBytes(field.Name() + "_")));
            Assert.Equal(DataField.Unknown, DataFields.Parse(Encoding.UTF8.GetBytes("X" + field.Name()[1..])));
            // The JSON name, in snake_case or camelCase, has the same words as the enum member.
            Assert.Equal(field.ToString(), field.Name().Replace("_", "", StringComparison.Ordinal), ignoreCase: true);
        }
        Assert.Equal(DataField.Unknown, DataFields.Parse([]));
        Assert.Equal(DataField.Unknown, DataFields.Parse(new byte[1000]));
    }
}
