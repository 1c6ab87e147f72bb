using Pipeline.Helpers.Imports;

namespace Pipeline.Unit.Tests.Features.Imports.LabelStudio;

/// <summary>The totals are correct however the work arrives: by webhook or export, repeatedly, or with gaps.</summary>
public sealed class LabelStudioTotalsTests
{
    const int Ada = 1,
        Ben = 2;

    readonly LabelStudioInMemory _tool = new();
    readonly CountedEvents _counted = new();

    public LabelStudioTotalsTests() => _tool.AddTasks(4);

    /// <summary>Ada annotates two tasks, corrects the first and skips a third; Ben corrects the first again.</summary>
    string[] Work() =>
        [
            _tool.Submit(1, Ada, 60, "rectanglelabels"),
            _tool.Submit(2, Ada, 30, "rectanglelabels"),
            _tool.Update(100, Ada, 20),
            _tool.Skip(3, Ada, 10),
            _tool.Update(100, Ben, 5),
        ];

    [Fact]
    public async Task Webhooks_attribute_each_change_to_its_author()
    {
        await _counted.AddAsync(Work());
        Assert.Equal("2 created, 2 updated, 4 submitted, 1 skipped, 125 s", _counted.Totals);
        Assert.Equal((120, 5), (_counted.SecondsOf(Ada), _counted.SecondsOf(Ben)));
    }

    /// <summary>An export contains only an annotation's last change and its total time.</summary>
    [Fact]
    public async Task An_export_attributes_the_whole_time_to_the_annotator()
    {
        Work();
        await _counted.AddAsync(_tool.Export());
        Assert.Equal("2 created, 1 updated, 3 submitted, 1 skipped, 125 s", _counted.Totals);
        Assert.Equal((125, 0), (_counted.SecondsOf(Ada), _counted.SecondsOf(Ben)));
    }

    [Fact]
    public async Task An_export_after_the_webhooks_adds_nothing()
    {
        await _counted.AddAsync([.. Work(), _tool.Export(), _tool.Export()]);
        Assert.Equal("2 created, 2 updated, 4 submitted, 1 skipped, 125 s", _counted.Totals);
        Assert.Equal((120, 5), (_counted.SecondsOf(Ada), _counted.SecondsOf(Ben)));
    }

    [Theory]
    [InlineData(0, "2 created, 2 updated, 4 submitted, 1 skipped, 125 s")]
    [InlineData(1, "2 created, 2 updated, 4 submitted, 1 skipped, 125 s")]
    // No export contains an overwritten change. Its time is included in the later change.
    [InlineData(2, "2 created, 1 updated, 3 submitted, 1 skipped, 125 s")]
    [InlineData(3, "2 created, 2 updated, 4 submitted, 1 skipped, 125 s")]
    [InlineData(4, "2 created, 2 updated, 4 submitted, 1 skipped, 125 s")]
    public async Task An_export_fills_in_the_events_of_a_missed_webhook(int missed, string totals)
    {
        await _counted.AddAsync([.. Work().Where((_, i) => i != missed), _tool.Export()]);
        Assert.Equal(totals, _counted.Totals);
    }

    [Fact]
    public async Task Webhooks_continue_after_an_export()
    {
        Work();
        await _counted.AddAsync(
            _tool.Export(),
            _tool.Update(100, Ben, 7),
            _tool.Submit(4, Ben, 40, "polygonlabels"),
            _tool.Export()
        );
        Assert.Equal("3 created, 2 updated, 5 submitted, 1 skipped, 172 s", _counted.Totals);
        Assert.Equal((125, 47), (_counted.SecondsOf(Ada), _counted.SecondsOf(Ben)));
    }

    /// <summary>Otherwise, months of work would be counted in the minutes before the change.</summary>
    [Fact]
    public async Task An_update_of_an_unknown_annotation_also_imports_its_creation()
    {
        _tool.Submit(1, Ada, 900, "rectanglelabels");
        await _counted.AddAsync(_tool.Update(100, Ben, 0));
        Assert.Equal("1 created, 1 updated, 2 submitted, 0 skipped, 900 s", _counted.Totals);
        Assert.Equal((900, 0), (_counted.SecondsOf(Ada), _counted.SecondsOf(Ben)));
    }

    [Fact]
    public async Task A_deleted_annotation_keeps_its_time()
    {
        await _counted.AddAsync([.. Work(), _tool.Delete(100, 101), _tool.Export()]);
        Assert.Equal("2 created, 2 updated, 4 submitted, 1 skipped, 125 s", _counted.Totals);
        Assert.Equal(2, _counted.Of("delete"));
    }
}
