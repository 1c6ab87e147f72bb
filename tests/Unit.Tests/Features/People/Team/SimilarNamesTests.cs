using Pipeline.Features.People.Team;

namespace Pipeline.Unit.Tests.Features.People.Team;

public sealed class SimilarNamesTests
{
    [Theory]
    [InlineData("张 伟", "张伟", 1)]
    [InlineData("伟\u3000张", "张伟", 1)]
    [InlineData("Nguyễn Văn An", "van an NGUYEN", 1)]
    [InlineData("Lovelace, Ada", "ada.lovelace@example.com", 1)]
    [InlineData("ＡＤＡ", "cvat:ada", 1)]
    [InlineData("张伟", "张薇", 0)]
    [InlineData("张𠮷", "张𠀋", 0)]
    [InlineData("cvat:2", "label-studio:2", 0)]
    [InlineData("a-1-12", "a-11-2", 0)]
    [InlineData("@", ":", 0)]
    public void Other_spellings_of_a_name_are_suggested_once(string name, string id, int count) =>
        Assert.Equal(
            count,
            SimilarNames.Find([new("1", name, null, false, []), new(id, null, null, false, [])]).Count()
        );
}
