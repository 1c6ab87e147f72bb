using Pipeline.Features.Tests.Imports.Uploads;
using static Pipeline.Features.Tests.Labels.LabelImportCalls;

namespace Pipeline.Features.Tests.Labels;

/// <summary>Tests the upgrade step for labels that release 0.3.0 misread in large tables with work.</summary>
[Release]
public sealed class MisreadLabelTests
{
    const string Project = "default_project_id=p";

    [Fact]
    public async Task Replacing_the_import_repairs_misread_labels_and_sending_the_file_again_offers_that()
    {
        static string Label(int row) => row / 3 % 2 == 0 ? "cat" : "dog";
        static string Table(Func<int, string> label) =>
            "worker,task,label,timestamp,seconds\n"
            + string.Concat(
                Enumerable
                    .Range(0, 3000)
                    .Select(i =>
                        $"w{i % 3},{i / 3},{label(i)},{new DateTime(2025, 11, 6).AddSeconds(20 * (i + 1)):s},15\n"
                    )
            );
        // Release 0.3.0 read the label from a different row than the person, task and time. It also skipped rows and
        // joined the halves of two rows. Label ids are still derived the same way, so this file reproduces those
        // labels.
        var misread =
            Table(i =>
                i < 1900 ? Label(i)
                : i < 2400 ? Label(i + 1)
                : ""
            ) + "w12,5,cat,2025-11-06T00:01:00,0\n";
        var team = await TeamWithLabelsAsync("table");
        async Task<string> AgreementAsync() => Team.Fields(await team.OnlyQuestionAsync(), "labels tasks_disputed");
        var first = await team.ImportAsync(misread, Project);
        var hours = await team.HoursAsync();
        Assert.Equal("2401 168", await AgreementAsync());

        var refusal = await team.ConflictAsync(Table(Label), Project);
        Assert.Equal(first, (string?)refusal["choices"]![0]!["parameters"]!["replace"]);
        Assert.Equal("2401 168", await AgreementAsync());

        await team.ImportAsync(Table(Label), $"{Project}&replace={first}");
        Assert.Equal(("3000 0", hours), (await AgreementAsync(), await team.HoursAsync()));
    }
}
