using Microsoft.AspNetCore.Builder;
using Pipeline.Support;

namespace Pipeline.Console.Tests;

/// <summary>Runs each Playwright spec of src/Console/tests, one at a time, against a real pipeline.</summary>
[Slow]
public sealed class BrowserTests
{
    const string SmallTeam = "--users 3 --projects 1 --days 7 --rate 10",
        CompanySpec = "company.spec.js",
        DefaultsSpec = "defaults.spec.js",
        FirefoxSpec = "firefox.spec.js",
        OutagesSpec = "outages.spec.js",
        PerformanceSpec = "performance.spec.js",
        ReplaysSpec = "replays.spec.js";

    /// <summary>The tag in the titles of the main journeys.</summary>
    const string Journey = "@journey";

    /// <summary>Each start of Playwright and Chromium takes seconds, so these specs share one.</summary>
    static string SharedSpecs =>
        string.Join(
            ' ',
            from path in Directory.GetFiles(Path.Combine(Repository.Root, "src/Console/tests"), "*.spec.js")
            where
                Path.GetFileName(path)
                    is not (CompanySpec or DefaultsSpec or FirefoxSpec or OutagesSpec or PerformanceSpec or ReplaysSpec)
            select $"tests/{Path.GetFileName(path)}"
        );

    [Fact]
    public Task The_main_journeys_work_in_the_console() =>
        RunAsync(new ConsolePipeline(), $"{SharedSpecs} --grep {Journey}");

    [Fact]
    [Release]
    public Task The_console_passes_the_other_specs_that_share_a_pipeline() =>
        RunAsync(new ConsolePipeline(), $"{SharedSpecs} --grep-invert {Journey}");

    /// <summary>A replay reads all events again, and its promotion changes all tenants.</summary>
    [Fact]
    [Release]
    public Task The_console_runs_replays() =>
        RunAsync(new ConsolePipeline { Team = SmallTeam }, $"tests/{ReplaysSpec}");

    [Fact]
    [Release]
    public async Task The_console_and_the_tracker_work_in_Firefox()
    {
        await Npm.RequireAsync();
        Firefox.Require();
        await using var pipeline = new ConsolePipeline { Team = SmallTeam };
        await Npm.RunAsync(
            $"test -- tests/{FirefoxSpec}",
            $"{await pipeline.StartAsync()} PIPELINE_FIREFOX={Firefox.Executable}"
        );
    }

    static async Task RunAsync(ConsolePipeline pipeline, string arguments)
    {
        await using (pipeline)
        {
            await Npm.RequireAsync();
            Chromium.Require();
            await Npm.RunAsync(
                $"test -- {arguments}",
                $"{await pipeline.StartAsync()} PIPELINE_CHROMIUM={Chromium.HeadlessShell}"
            );
        }
    }

    [Fact]
    [Release]
    public async Task The_performance_page_shows_the_advice_for_the_stored_snapshots()
    {
        await Npm.RequireAsync();
        Chromium.Require();
        TestServers.NeedsPostgresClient();
        await using var own = await PipelineUnderTest.CreateAsync(1);
        var ingest = await own.StartIngestAsync(
            ("Pipeline__Ingest__Operations", "true"),
            ("Pipeline__Advisor__Snapshots", "false")
        );

        await Npm.RunAsync(
            $"test -- tests/{PerformanceSpec}",
            $"INGEST_URL={ingest.Url.GetLeftPart(UriPartial.Authority)} DATABASE_URL='{own.Database.Uri}' "
                + $"PIPELINE_CHROMIUM={Chromium.HeadlessShell}"
        );
    }

    /// <summary>The spec stops and starts the servers through CONTROL_URL, so that its page can stay open.</summary>
    [Fact]
    [Release]
    public async Task The_console_follows_outages_of_RabbitMQ_and_of_the_processors()
    {
        await Npm.RequireAsync();
        Chromium.Require();
        await using var rabbit = await OwnRabbit.StartAsync();
        await using var own = await PipelineUnderTest.CreateAsync(1);
        var key = await ConsolePipeline.CreateAdminKeyAsync(own);
        var processors = await own.StartProcessorsAsync(
            ("Pipeline__RabbitMq__Uri", rabbit.Uri),
            ("Pipeline__Processors__Roles", "events-postgres,failures")
        );
        var ingest = await own.StartIngestAsync(("Pipeline__Auth__Mode", "Keys"));
        await using var control = WebApplication
            .CreateSlimBuilder(["--urls", "http://127.0.0.1:0", "--Logging:LogLevel:Default=Warning"])
            .Build();
        control.MapPost("rabbitmq/stop", () => rabbit.StopAsync());
        control.MapPost("rabbitmq/start", rabbit.EnsureRunningAsync);
        control.MapPost("processors/stop", () => processors.StopAsync(WaitLimits.Default.Total));
        await control.StartAsync(TestContext.Current.CancellationToken);

        await Npm.RunAsync(
            $"test -- tests/{OutagesSpec}",
            $"INGEST_URL={ingest.Url.GetLeftPart(UriPartial.Authority)} CONTROL_URL={control.Urls.Single()} "
                + $"PIPELINE_API_KEY={key} KAFKA={own.Topic.Servers} TOPIC={own.Topic.Name} "
                + $"DEVTOOL={HostBuild.Program("DevTool")} PIPELINE_CHROMIUM={Chromium.HeadlessShell}"
        );
    }

    /// <summary>The spec starts the provider, so Ingest starts while it is unavailable.</summary>
    [Fact]
    [Release]
    public async Task The_console_signs_in_with_a_company_account()
    {
        await Npm.RequireAsync();
        Chromium.Require();
        await using var own = await PipelineUnderTest.CreateAsync(1);
        var key = await ConsolePipeline.CreateAdminKeyAsync(own);
        var issuer = $"http://127.0.0.1:{Ports.Free()}";
        var ingest = await own.StartIngestAsync(
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Auth__JwtIssuer", issuer),
            ("Pipeline__Auth__JwtAudience", "pipeline"),
            ("Pipeline__Auth__ConsoleClientId", "pipeline-console"),
            ("Pipeline__Auth__ConsoleScopes", "openid profile api")
        );

        await Npm.RunAsync(
            $"test -- tests/{CompanySpec}",
            $"INGEST_URL={ingest.Url.GetLeftPart(UriPartial.Authority)} ISSUER={issuer} PIPELINE_API_KEY={key} "
                + $"PIPELINE_CHROMIUM={Chromium.HeadlessShell}"
        );
    }

    [Fact]
    public async Task The_console_works_without_keys_and_without_the_operations_API()
    {
        await Npm.RequireAsync();
        Chromium.Require();
        await using var own = await PipelineUnderTest.CreateAsync(1);
        await own.StartProcessorsAsync();
        var ingest = await own.StartIngestAsync(("Pipeline__Ingest__Operations", "false"));

        await Npm.RunAsync(
            $"test -- tests/{DefaultsSpec}",
            $"INGEST_URL={ingest.Url.GetLeftPart(UriPartial.Authority)} KAFKA={own.Topic.Servers} TOPIC={own.Topic.Name} "
                + $"PIPELINE_CHROMIUM={Chromium.HeadlessShell}"
        );
    }
}
