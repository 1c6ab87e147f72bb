using Pipeline.Hosting.Settings;

namespace Pipeline.Unit.Tests.Hosting;

public sealed class SecretFilesTests : IDisposable
{
    readonly string _file = Path.GetTempFileName();

    [Fact]
    public void A_setting_can_be_read_from_a_file_and_the_command_line_overrides_it()
    {
        File.WriteAllText(_file, "of the file\n");
        string[] given =
        [
            $"--Pipeline:Influx:Token_FILE={_file}",
            $"--Kestrel:Certificates:Default:Password_FILE={_file}",
        ];
        var settings = SettingSources.NewBuilder(given).Configuration;
        Assert.Equal(
            ("of the file", "of the file"),
            (settings["Pipeline:Influx:Token"], settings["Kestrel:Certificates:Default:Password"])
        );
        Assert.Empty(KnownSettings.GetErrors(settings));
        settings = SettingSources.NewBuilder([.. given, "--Pipeline:Influx:Token=typed"]).Configuration;
        Assert.Equal("typed", settings["Pipeline:Influx:Token"]);
    }

    [Fact]
    public void A_file_that_cannot_be_read_is_an_error_that_names_the_setting()
    {
        var builder = SettingSources.NewBuilder([$"--Pipeline:Influx:Token_FILE={_file}.none"]);
        using var app = builder.Build();
        var error = Assert.Single(PipelineConfiguration.Errors(app.Services, app.Configuration));
        Assert.StartsWith("Pipeline:Influx:Token_FILE: ", error, StringComparison.Ordinal);
    }

    public void Dispose() => File.Delete(_file);
}
