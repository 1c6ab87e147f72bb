using System.ComponentModel.DataAnnotations;
using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Settings;

namespace Pipeline.Unit.Tests.Hosting.Settings;

public sealed class SettingValuesTests
{
    sealed class Example
    {
        [Range(typeof(TimeSpan), "00:00:01", "00:05:00")]
        public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(5);

        public TimeSpan? Rows { get; set; }

        public List<TimeSpan> Delays { get; set; } = [];

        [Range(1, 1000)]
        public long Count { get; set; } = 1;

        public AuthMode Mode { get; set; }

        public bool? Demo { get; set; }

        public string Text { get; set; } = "";
    }

    [Theory]
    [InlineData("48h", "2.00:00:00", false)]
    [InlineData("90d", "90.00:00:00", false)]
    [InlineData("1h30m", "01:30:00", false)]
    [InlineData("1.5 s", "00:00:01.5", false)]
    [InlineData("500ms", "00:00:00.5", false)]
    [InlineData("23:00:00", "23:00:00", false)]
    [InlineData("2.00:00:00", "2.00:00:00", false)]
    [InlineData("0", "00:00:00", false)]
    [InlineData("24:00:00", "24.00:00:00", true)]
    [InlineData("48:00:00", "48.00:00:00", true)]
    [InlineData("30", "30.00:00:00", true)]
    public void Durations_accept_units_and_warn_if_a_number_is_read_as_days(string text, string expected, bool warns)
    {
        using var services = Services(("Rows", text), ("Delays:0", text), ("Text", text));
        var options = services.GetRequiredService<Example>();
        var duration = TimeSpan.Parse(expected, CultureInfo.InvariantCulture);
        Assert.Equal((duration, duration, text), (options.Rows, Assert.Single(options.Delays), options.Text));
        Assert.Equal(
            warns ? ["Example:Delays:0", "Example:Rows"] : [],
            PipelineConfiguration
                .Warnings(services, services.GetRequiredService<IConfiguration>())
                .Select(w => w.Split(": ")[0])
        );
    }

    [Theory]
    [InlineData("Rows", "1M", "90d")]
    [InlineData("Rows", "999999999999d", "90d")]
    [InlineData("Delays:0", "soon", "90d")]
    [InlineData("Timeout", "", "90d")]
    [InlineData("Timeout", "1h", "1s to 5m")]
    [InlineData("Count", "4MB", "whole number")]
    [InlineData("Count", "99999999999", "1 to 1000")]
    [InlineData("Mode", "Key", "None, Keys")]
    [InlineData("Mode", "7", "None, Keys")]
    [InlineData("Demo", "yes", "true or false")]
    public void An_invalid_value_gets_one_error_with_the_setting_and_the_allowed_values(
        string name,
        string value,
        string allowed
    )
    {
        var error = Assert.Single(Errors((name, value)));
        Assert.StartsWith($"Example:{name}: ", error, StringComparison.Ordinal);
        Assert.Contains(allowed, error, StringComparison.Ordinal);
        Assert.DoesNotContain("System.", error, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unreadable_value_does_not_hide_the_other_errors_of_its_section() =>
        Assert.Equal(3, Errors(("Count", "many"), ("Mode", "Key"), ("Timeout", "1h")).Count);

    [Fact]
    public void An_empty_value_leaves_an_optional_setting_unset()
    {
        using var services = Services(("Rows", ""), ("Demo", ""));
        var options = services.GetRequiredService<Example>();
        Assert.Equal((null, null), (options.Rows, options.Demo));
    }

    static IReadOnlyList<string> Errors(params (string Name, string Value)[] settings)
    {
        using var services = Services(settings);
        return PipelineConfiguration.Errors(services, services.GetRequiredService<IConfiguration>());
    }

    static ServiceProvider Services(params (string Name, string Value)[] settings)
    {
        var services = new ServiceCollection().AddSingleton<IConfiguration>(
            new ConfigurationBuilder()
                .AddInMemoryCollection(settings.Select(s => KeyValuePair.Create($"Example:{s.Name}", (string?)s.Value)))
                .Build()
        );
        services.AddArea<Example>("Example");
        return services.BuildServiceProvider();
    }
}
