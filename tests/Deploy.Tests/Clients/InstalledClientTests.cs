using System.IO.Compression;
using System.Xml.Linq;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Clients;

/// <summary>The client packages and the examples, outside the checkout, up to the stored events.</summary>
[Release]
public sealed class InstalledClientTests(RunningPipeline running) : IClassFixture<RunningPipeline>, IDisposable
{
    const string Python = "/usr/bin/python3";

    readonly OutsideFolder _folder = new();

    [Fact]
    public async Task The_dotnet_example_and_the_README_restore_the_packed_contracts_and_their_events_are_stored()
    {
        var (_, ingest) = await running.GetAsync();

        var output = await _folder.RunAsync(
            $"""
            cp "$REPO"/examples/dotnet/*.* .
            dotnet pack "$REPO/src/Contracts" --no-build -c Release -o packages --disable-build-servers
            export NUGET_PACKAGES=$PWD/.cache INGEST_URL={ingest} RunAnalyzers=false
            dotnet run --disable-build-servers
            sed -n '/^```csharp/,/^```$/p' .cache/pipeline.contracts/*/README.md |
                sed -e '/^```/d' -e 's/localhost:8080/{ingest.Authority}/' -e 's/"ada"/"eve"/' >Program.cs
            dotnet run --no-restore --disable-build-servers
            """
        );

        Assert.Contains("3 accepted, 0 rejected, 0 unsent", output, StringComparison.Ordinal);
        Assert.Equal(["ada box 3000", "ada box 5000", "ada polygon 12000", "eve box 5000"], await NewEventsAsync());
        await using var package = await ZipFile.OpenReadAsync(Directory.GetFiles($"{_folder.Path}/packages").Single());
        var manifest = XDocument.Load(package.GetEntry("Pipeline.Contracts.nuspec")!.Open());
        Assert.DoesNotContain(manifest.Descendants(), e => e.Name.LocalName is "dependency" or "frameworkReference");
        var documentation = XDocument.Load(package.GetEntry("lib/net11.0/Pipeline.Contracts.xml")!.Open());
        Assert.Contains(
            "T:Pipeline.Contracts.Client.PipelineProducer",
            documentation.Descendants().Attributes("name").Select(a => a.Value)
        );
    }

    [Fact]
    public async Task The_packed_tracker_has_its_own_README_and_all_exports_and_its_events_are_stored()
    {
        await NodeJs.RequirePackagesAsync("src/Tracker");
        Chromium.Require();
        var (_, ingest) = await running.GetAsync();

        var output = await _folder.RunAsync(
            $$"""
            node "$REPO/src/Tracker/tools/pack.js"
            echo '{"type":"module"}' >package.json
            npm install --offline --no-audit --no-fund --cache .cache ./pipeline-tracker-*.tgz
            cmp node_modules/pipeline-tracker/README.md "$REPO/src/Tracker/README.md"
            cmp node_modules/pipeline-tracker/LICENSE "$REPO/LICENSE"
            sed -n '/^```js/,/^```$/p' node_modules/pipeline-tracker/README.md |
                sed -e '/^```/d' -e 's/localhost:8080/{{ingest.Authority}}/' >page.ts
            echo 'setInterval(() => Object.assign(globalThis, { isAccepted: tracker.getStats().accepted > 0 }), 100);' >>page.ts
            echo 'await tracker.flush();' >>page.ts
            cat >adapters.ts <<'END'
            import { attach } from 'pipeline-tracker/editors';
            import { pipelineTracker } from 'pipeline-tracker/vue';
            import * as xtreme1 from 'pipeline-tracker/xtreme1';
            console.log('exports:', typeof attach, typeof pipelineTracker.install, Object.keys(xtreme1).length > 0);
            END
            node "$REPO/src/Tracker/node_modules/typescript/bin/tsc" --strict --module nodenext --target es2022 --lib es2022,dom page.ts adapters.ts
            node adapters.js
            node "$REPO/tests/Deploy.Tests/Clients/trackerPage.js" '{{Chromium.Executable}}' {{ingest}}
            node -e 'require.resolve("pipeline-tracker/tracker.js")'
            """
        );

        Assert.Contains("exports: function function true", output, StringComparison.Ordinal);
        Assert.Equal(["ada cuboid 5000"], await NewEventsAsync());
    }

    [Fact]
    public async Task The_events_of_the_Python_example_are_stored()
    {
        await RequireKafkaClientAsync();
        var (pipeline, _) = await running.GetAsync();

        var output = await _folder.RunAsync(
            $"""cp "$REPO/examples/python/produce.py" . && {Python} produce.py {pipeline.Topic.Servers} {pipeline.Topic.Name}"""
        );

        Assert.Contains("3 acknowledged, 0 unsent", output, StringComparison.Ordinal);
        Assert.Equal(["ada box 3000", "ada box 5000", "ben polygon 12000"], await NewEventsAsync());
    }

    [Fact]
    public async Task The_Python_example_fails_when_no_broker_acknowledges_its_events()
    {
        await RequireKafkaClientAsync();

        var (exitCode, output) = await Bash.RunAsync(
            $"{Python} examples/python/produce.py 127.0.0.1:{Ports.Free()} --timeout-ms 100",
            TimeSpan.FromMinutes(5)
        );

        Assert.Equal(1, exitCode);
        Assert.Contains("0 acknowledged, 3 unsent", output, StringComparison.Ordinal);
    }

    /// <summary>All examples use the same project, so each test deletes the rows that it has seen.</summary>
    async Task<List<string>> NewEventsAsync()
    {
        const string data = "convert_from(value, 'UTF8')::jsonb -> 'data'";
        var events = await running.StoredAsync(
            "streets",
            $"coalesce(user_id || ' ' || ({data} ->> 'annotationType') || ' ' || ({data} ->> 'duration'), '')"
        );
        await (await running.GetAsync()).Pipeline.Database.RowsAsync("DELETE FROM rev_1.events", _ => 0);
        // In a browser, the tracker also reports performance and activity. Those events have no annotationType.
        return [.. events.Where(e => e.Length > 0)];
    }

    static async Task RequireKafkaClientAsync() =>
        Assert.SkipUnless(
            (await Bash.RunAsync($"{Python} -c 'import confluent_kafka'", TimeSpan.FromMinutes(1))).ExitCode == 0,
            "apt-get install python3-confluent-kafka"
        );

    public void Dispose() => _folder.Dispose();
}
