using System.Runtime.CompilerServices;
using System.Text.Json;
using Pipeline.Features.Connectors.LabelStudio;
using Pipeline.Features.Connectors.Tools;

namespace Pipeline.Unit.Tests.Features.Connectors;

public sealed class ToolExceptionTests
{
    [Theory]
    [InlineData("[]")]
    [InlineData("{}")]
    [InlineData("""{"id":"1"}""")]
    [InlineData("""{"id":1.5}""")]
    [InlineData("""{"id":1,"updated_at":null}""")]
    [InlineData("""{"id":1,"updated_at":"yesterday"}""")]
    public void JSON_of_another_shape_is_an_unexpected_response_in_optimized_code(string json)
    {
        using var document = JsonDocument.Parse(json);
        var thrown = Assert.ThrowsAny<Exception>(() => ReadTask(document.RootElement));
        Assert.Equal(ToolException.UnexpectedResponse, ToolException.From(thrown, LabelStudioClient.Kind)?.Code);
    }

    [Fact]
    public void Other_invalid_operations_are_not_blamed_on_the_tool()
    {
        var thrown = Assert.Throws<InvalidOperationException>(() => new Queue<int>().Dequeue());
        Assert.Null(ToolException.From(thrown, LabelStudioClient.Kind));
    }

    /// <summary>The JIT inlines the accessors here, as it does in a connector that has run for a while.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    static (long Id, DateTimeOffset UpdatedAt) ReadTask(JsonElement task) =>
        (task.GetProperty("id").GetInt64(), task.GetProperty("updated_at").GetDateTimeOffset());
}
