using System.Text;
using Pipeline.Features.People.Names;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.People.Names;

public sealed class NameTests
{
    static readonly NamedId[] Clean =
    [
        new(NamedKind.User, "5", "Zoë Müller"),
        new(NamedKind.User, "6", null),
        new(NamedKind.Project, "12", "Street; north"),
    ];

    /// <summary>The same table in the forms that spreadsheets and programs write.</summary>
    public static TheoryData<string, byte[]> Saved =>
        new()
        {
            { "plain", Utf8("kind,id,name\nuser,5,Zoë Müller\nuser,6,\nproject,12,Street; north\n") },
            { "BOM, CRLF", Utf8("\uFEFFkind,id,name\r\nuser,5,Zoë Müller\r\nuser,6,\r\nproject,12,Street; north\r\n") },
            { "semicolons", Utf8("Kind;ID;Name\r\nUser;5;Zoë Müller\r\nUSER;6;\r\nProject;12;\"Street; north\"\r\n") },
            {
                "sep=",
                Utf8("sep=;\r\nkind;id;name\r\nuser;5;Zoë Müller\r\nuser;6;\r\nproject;12;\"Street; north\"\r\n")
            },
            { "tabs", Utf8("kind\tid\tname\nuser\t5\tZoë Müller\nuser\t6\t\nproject\t12\tStreet; north\n") },
            {
                "another order, empty rows, spaces",
                Utf8("\n name , id , kind \n\nZoë Müller, 5 , user\n,,\n,6,user\nStreet; north,12,project\n\n")
            },
            {
                "our own export",
                Utf8("\uFEFFkind,id,name\r\nuser,5,Zoë Müller\r\nuser,6,\r\nproject,12,Street; north\r\n")
            },
            { "UTF-16", Encoding.Unicode.GetBytes("\uFEFFuser\t5\tZoë Müller\nuser\t6\t\nproject\t12\tStreet; north") },
            { "no header", Utf8("user,5,Zoë Müller\nuser,6,\nproject,12,Street; north") },
            { "semicolons", Utf8("kind;id;name\r\nuser;5;Zoë Müller\r\nuser;6;\r\nproject;12;\"Street; north\"") },
            {
                "JSON",
                Utf8(
                    """[{"kind":"user","id":5,"name":"Zoë Müller"},{"Kind":"user","ID":"6","Name":""},{"kind":"project","id":"12","name":"Street; north"}]"""
                )
            },
            {
                "JSON in an object",
                Utf8(
                    """ {"names":[{"kind":"user","id":"5","name":"Zoë Müller"},{"kind":"user","id":"6","name":null},{"kind":"project","id":12,"name":"Street; north"}]}"""
                )
            },
        };

    static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    [Theory, MemberData(nameof(Saved))]
    public void Every_form_of_the_table_gives_the_same_names(string form, byte[] table)
    {
        Assert.Null(NameTableParser.Read(table, out var names));
        Assert.True(Clean.SequenceEqual(names), form);
    }

    [Theory]
    [InlineData("", "no rows")]
    [InlineData("kind,id,name", "no rows")]
    [InlineData("a,b\n1,2", "Line 1 must name")]
    [InlineData("kind,id,name\nuser,1,A\nteam,2,B", "Line 3: kind")]
    [InlineData("kind,id,name\nuser,,B", "Line 2: id")]
    [InlineData("kind,id,name\nuser,1,A\nuser,1,B", "lists user 1 more than once")]
    [InlineData("""[{"kind":"user","name":"A"}]""", "Item 1: id")]
    [InlineData("""[{"kind":"user","id":"5","nam":"A"}]""", "Item 1: name is missing")]
    [InlineData("""{"kind":"user"}""", "array of objects")]
    [InlineData("""[{"kind":"user","id":"1","name":"\ud83d"}]""", "unpaired UTF-16 surrogate")]
    [InlineData("""[{"kind":"user",""", "not valid JSON")]
    [InlineData("PK\u0003\u0004", "XLSX")]
    public void An_invalid_table_is_rejected_with_the_line_or_item(string table, string detail) =>
        Assert.Contains(detail, NameTableParser.Read(Utf8(table), out _)!.Detail, StringComparison.Ordinal);

    [Fact]
    public void A_table_in_another_encoding_is_rejected_instead_of_garbled() =>
        Assert.Equal(400, NameTableParser.Read(Encoding.Latin1.GetBytes("user,5,Zoë"), out _)?.Status);

    [Fact]
    public async Task An_import_keeps_names_that_were_set_and_skips_users_without_events()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var store = await Store.MigratedAsync();
        var names = new NameStore(store.Pool);
        NamedId set = new(NamedKind.User, "1", "Ann"),
            user = new(NamedKind.User, "2", "Ben"),
            project = new(NamedKind.Project, "3", "Streets");
        await names.SetAsync("default", [set], cancellationToken);
        await names.ImportAsync(
            "default",
            [set with { Name = "ann@example.com" }, user, project, new(NamedKind.User, "4", "Erased")],
            ["1", "2"],
            cancellationToken
        );
        Assert.Equal([project, set, user], await names.ReadAllAsync("default", cancellationToken));
    }

    [Fact]
    public async Task Names_appear_next_to_ids_and_can_be_set_only_if_operations_are_enabled()
    {
        await using var host = await StatisticsHost.StartAsync(new() { ["Pipeline__Ingest__Operations"] = "true" });
        await StatisticsHost.StoreAsync(host, "5", "12", "2026-12-01T08:00Z", 3, activeSlots: 30);
        async Task<TestResponse> PutAsync(string table, string type = "text/csv") =>
            await host.SendAsync(
                new HttpRequestMessage(HttpMethod.Put, "/api/v1/names")
                {
                    Content = new StringContent(table, Encoding.UTF8, type),
                }
            );
        var set = await PutAsync("kind,id,name\nuser,5,=1+1\nproject,12,Streets\nuser,9,Gone");
        Assert.Equal((200, 3), (set.Status, set.Json.GetProperty("set").GetInt32()));
        Assert.Equal(
            1,
            (await PutAsync("""[{"kind":"user","id":9,"name":null}]""", "application/json"))
                .Json.GetProperty("removed")
                .GetInt32()
        );
        foreach (
            var (path, name) in ((string, string)[])
                [
                    ("users", "=1+1"),
                    ("projects", "Streets"),
                    ("events/stats/5", "=1+1"),
                    ("events/stats/5", "Streets"),
                    ("stats/projects/12", "Streets"),
                    ("stats/projects/12/users", "=1+1"),
                    ("stats/projects/12/leaderboard", "=1+1"),
                    ("stats/people", "=1+1"),
                    ("stats/export", "=1+1"),
                    ("names", "Streets"),
                ]
        )
            Assert.Contains(
                $"{name}",
                (await host.GetAsync($"/api/v1/{path}")).Text.Replace("\\u002B", "+", StringComparison.Ordinal),
                StringComparison.Ordinal
            );
        // A spreadsheet shows the formula and doesn't run it.
        Assert.Contains(
            "'=1+1",
            (await host.GetAsync("/api/v1/stats/people?format=csv&bom=true")).Text,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "\"user_id\":\"5\"",
            (await host.GetAsync("/api/v1/users?search=1%2B1")).Text,
            StringComparison.Ordinal
        );
        Assert.DoesNotContain(
            "\"5\"",
            (await host.GetAsync("/api/v1/users?search=nobody")).Text,
            StringComparison.Ordinal
        );
        await using var withoutOperations = await StatisticsHost.StartAsync();
        Assert.Equal(
            405,
            (
                await withoutOperations.SendAsync(
                    new HttpRequestMessage(HttpMethod.Put, "/api/v1/names") { Content = new StringContent("x") }
                )
            ).Status
        );
    }
}
