using Microsoft.Extensions.Configuration;
using Pipeline.Hosting.Settings;

namespace Pipeline.Unit.Tests.Hosting.Settings;

public sealed class NearMissesTests
{
    [Fact]
    public void Every_setting_is_recognized_with_the_wrong_separator_or_without_its_prefix() =>
        Assert.All(KnownSettings.All.Select(k => string.Join(':', k).Replace('*', '0')), name =>
            Assert.All(
                [
                    name.Replace(':', '_'),
                    name.Replace(':', '_').ToUpperInvariant(),
                    name.Replace(':', '.'),
                    name.Replace(':', '-'),
                    name.Replace(":", "__", StringComparison.Ordinal),
                    name["Pipeline:".Length..],
                ],
                miss => Assert.Contains($" {name} ", Assert.Single(Warnings((miss, "1"))), StringComparison.Ordinal)
            )
        );

    [Theory]
    [InlineData("Pipeline_Auth_Mode", "Pipeline__Auth__Mode")]
    [InlineData("Pipeline_Auth:Mode", "Pipeline__Auth__Mode")]
    [InlineData("PipelineAuthMode", "Pipeline__Auth__Mode")]
    [InlineData("Piepline:Auth:Mode", "Pipeline__Auth__Mode")]
    [InlineData("Pipeline_Auth_Mod", "Pipeline__Auth__Mode")]
    [InlineData("PIPELINE_KAFKA_BOOTSTRAP_SERVERS", "Pipeline__Kafka__BootstrapServers")]
    [InlineData("Pipeline_Kafka_EventTopics_2_Name", "Pipeline__Kafka__EventTopics__2__Name")]
    [InlineData("PIPELINE_KAFKA_CLIENT_SASL_PASSWORD_FILE", "Pipeline__Kafka__Client__sasl_password_FILE")]
    public void The_warning_gives_the_right_variable_and_not_the_value(string name, string variable)
    {
        var warning = Assert.Single(Warnings((name, "secret")));
        Assert.Contains($" {variable} ", warning, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PIPELINE_API_KEY")]
    [InlineData("PIPELINE_AUTH")]
    [InlineData("PIPELINE_KAFKA")]
    [InlineData("PIPELINE_TEST_INFLUX_URL")]
    [InlineData("PIPELINE_INFLUX_PORT")]
    [InlineData("INFLUX_TOKEN")]
    [InlineData("ASPNETCORE_Pipeline:Auth:Mode")]
    [InlineData("Logging:LogLevel:Default")]
    [InlineData("_")]
    public void Variables_with_another_purpose_get_no_warning(string name) => Assert.Empty(Warnings((name, "1")));

    [Fact]
    public void A_near_miss_gets_no_warning_if_the_setting_has_the_same_value()
    {
        Assert.Empty(Warnings(("PIPELINE_INFLUX_ORG", "a"), ("Pipeline:Influx:Org", "a")));
        Assert.Single(Warnings(("PIPELINE_INFLUX_ORG", "a"), ("Pipeline:Influx:Org", "b")));
    }

    [Fact]
    public void A_mistyped_option_of_a_host_gets_a_warning() =>
        Assert.EndsWith(
            "--urls.",
            Assert.Single(NearMisses.GetFlagWarnings(["--url=a", "--roles", "b"])),
            StringComparison.Ordinal
        );

    static IEnumerable<string> Warnings(params (string Name, string? Value)[] settings) =>
        NearMisses.GetWarnings(
            new ConfigurationBuilder()
                .AddInMemoryCollection(settings.Select(s => KeyValuePair.Create(s.Name, s.Value)))
                .Build()
        );
}
