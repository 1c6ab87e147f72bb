using Pipeline.Hosting.Access;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Pipeline.Tests.Schedules;

[Slow]
public sealed class InvalidFilePreviewTests : IDisposable
{
    readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task Only_a_key_for_all_tenants_sees_why_the_schedules_file_is_invalid()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var (ofAll, ofOne) = (NewKeyText.Make(), NewKeyText.Make());
        foreach (var (key, tenant) in new[] { (ofAll, ""), (ofOne, "a") })
            await pipeline.Database.RowsAsync(
                "INSERT INTO control.keys (id, hash, name, role, made_by, tenant) VALUES ($1, $2, 'k', 'admin', 'a test', nullif($3, ''))",
                _ => 0,
                key.Id,
                key.Hash,
                tenant
            );
        var engine = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "engine"),
            ("Pipeline__Analysis__SchedulesFile", _file)
        );
        var ingest = await pipeline.StartIngestAsync(
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Analysis__Engines__0", $"{engine.Url}")
        );
        await File.WriteAllTextAsync(
            _file,
            "- { name: private-name, tenant: b, cron: private-cron, algorithm: mean, input: { metric: events } }",
            TestContext.Current.CancellationToken
        );

        async Task<TestResponse> PreviewAsync(NewKeyText key)
        {
            using var request = new HttpRequestMessage(
                HttpMethod.Post,
                new Uri(ingest.Url, "api/v1/schedules/any/preview")
            );
            request.Headers.Add("X-API-Key", key.Text);
            using var response = await PipelineUnderTest.Http.SendAsync(request);
            return await TestResponse.ReadAsync(response);
        }
        var detailed = await Until.DoneAsync("the engine responds", () => PreviewAsync(ofAll), r => r.Status != 503);
        var confined = await PreviewAsync(ofOne);

        Assert.All([detailed, confined], response => response.AssertProblem(422, "invalid_schedules"));
        Assert.Contains("private", detailed.Text);
        Assert.DoesNotContain("private", confined.Text);
    }
}
