using System.Text;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.People.Calendar;

/// <summary>A time zone affects all of a tenant's responses, so these tests have their own host.</summary>
public sealed class CalendarHost : IAsyncLifetime
{
    internal IngestUnderTest Ingest { get; private set; } = null!;

    public async ValueTask InitializeAsync() =>
        Ingest = await StatisticsHost.StartAsync(new() { ["Pipeline__Ingest__Operations"] = "true" });

    public ValueTask DisposeAsync() => Ingest.DisposeAsync();
}

public sealed class CalendarEndpointTests(CalendarHost host) : IClassFixture<CalendarHost>
{
    const string Shanghai = "'Asia/Shanghai'";

    [Fact]
    public async Task A_calendar_is_sorted_stored_and_audited_without_its_names()
    {
        const string off = "{'from':'2027-10-01','to':'2027-10-07','is_working':false,'name':'Wedding of Ada'}",
            extra = "{'from':'2027-10-08','to':'2027-10-09','is_working':true,'name':null}";
        var expected = Body(Shanghai, "['monday','sunday']", $"{off},{extra}");

        Assert.Equal(expected, (await PutAsync(Body(Shanghai, "['sunday','monday']", $"{extra},{off}"))).Text);
        Assert.Equal(expected, (await GetAsync("team/calendar")).Text);
        Assert.Equal(
            expected.Replace("\"Wedding of Ada\"", "null", StringComparison.Ordinal),
            await host.Ingest.Database!.ValueAsync<string>(
                "SELECT body FROM control.audit WHERE body LIKE '%2027-10-07%'"
            )
        );

        await host.Ingest.Database.RowsAsync("UPDATE control.calendars SET tenant = 'other'", _ => 0);
        Assert.Equal(Body(), (await GetAsync("team/calendar")).Text);
        Assert.Null(await ZoneAsync());
    }

    [Theory]
    [InlineData("stats/timesheet?from=2025-03-03&to=2025-03-04&format=json", "2025-03-04")]
    [InlineData("stats/attention?to=2025-03-04", "2025-03-04T16:00")]
    [InlineData("stats/projects?to=2025-03-03T20:00:00Z", "2025-03-04")]
    public async Task A_request_without_tz_uses_the_zone_of_the_team(string path, string inShanghai)
    {
        await host.Ingest.Database!.RowsAsync("DELETE FROM rev_1.activity", _ => 0);
        await StatisticsHost.StoreAsync(host.Ingest, "ann", "streets", "2025-03-03T20:00Z", 5, activeSlots: 60);

        await PutAsync(Body(Shanghai));
        Assert.Contains(inShanghai, (await GetAsync(path)).Text, StringComparison.Ordinal);
        Assert.DoesNotContain(inShanghai, (await GetAsync($"{path}&tz=UTC")).Text, StringComparison.Ordinal);
        await PutAsync(Body());
        Assert.DoesNotContain(inShanghai, (await GetAsync(path)).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_last_known_zone_is_used_while_PostgreSQL_hangs()
    {
        await PutAsync(Body(Shanghai));
        Assert.Equal("Asia/Shanghai", await ZoneAsync());
        await using (await host.Ingest.Database!.LockAsync("control.calendars"))
            Assert.Equal("Asia/Shanghai", await ZoneAsync());
    }

    [Fact]
    public async Task An_invalid_calendar_is_rejected_and_changes_nothing()
    {
        const string day = "'from':'2027-01-05','to':'2027-01-05'";
        var tooMany = Enumerable.Range(2000, 501).Select(year => $"{{'from':'{year}-01-01','to':'{year}-01-01'}}");
        await PutAsync(Body(Shanghai));

        foreach (var zone in (string[])["", "Mars/Base", "localtime", "China Standard Time"])
            await AssertInvalidAsync("time_zone", Body($"'{zone}'"));
        foreach (var weekdays in (string[])["[]", "['mon']", "[null]"])
            await AssertInvalidAsync("working_weekdays", Body(weekdays: weekdays));
        string[] entries =
        [
            "null",
            "{'from':'2027-01-05','to':'2027-01-04'}",
            "{'from':'9999-12-31','to':'9999-12-31'}",
            "{'from':'2000-01-01','to':'2027-01-01'}",
            $"{{{day}}},{{'from':'2027-01-01','to':'2027-01-05'}}",
            $@"{{{day},'name':'\u0000'}}",
            $"{{{day},'name':'{new string('x', 101)}'}}",
            string.Join(',', tooMany),
        ];
        foreach (var days in entries)
            await AssertInvalidAsync("special_days", Body(days: days));
        foreach (
            var body in (string[])["{}", Body(days: "{'from':'2027-01-05'}"), Body(days: $@"{{{day},'name':'\ud800'}}")]
        )
            (await PutAsync(body)).AssertProblem(400, "malformed_json");
        Assert.Equal(Body(Shanghai), (await GetAsync("team/calendar")).Text);
    }

    static string Body(string zone = "null", string weekdays = "null", string days = "") =>
        $"{{'time_zone':{zone},'working_weekdays':{weekdays},'special_days':[{days}]}}".Replace('\'', '"');

    async Task AssertInvalidAsync(string parameter, string body)
    {
        var response = await PutAsync(body);
        response.AssertProblem(400, "invalid_parameter");
        Assert.Equal(parameter, response.Json.GetProperty("parameter").GetString());
    }

    async Task<string?> ZoneAsync() => (await GetAsync("me")).Json.GetProperty("time_zone").GetString();

    async Task<TestResponse> GetAsync(string path)
    {
        var response = await host.Ingest.GetAsync($"/api/v1/{path}");
        Assert.True(response.Status == 200, response.Text);
        return response;
    }

    async Task<TestResponse> PutAsync(string body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, "/api/v1/team/calendar");
        request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        return await host.Ingest.SendAsync(request);
    }
}
