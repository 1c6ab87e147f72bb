using Pipeline.Contracts.Ids;

namespace Pipeline.Unit.Tests.Contracts.Ids;

public sealed class IdTextTests
{
    [Theory]
    [InlineData("Zoe\u0308 Mu\u0308ller", "Zoë Müller")]
    [InlineData("Zoë\u00A0Müller", "Zoë Müller")]
    [InlineData("Zoë\u202FMüller\u2007", "Zoë Müller")]
    [InlineData("  project 1 ", "project 1")]
    [InlineData("two  spaces", "two  spaces")]
    [InlineData("Case", "Case")]
    [InlineData(" \u00A0 ", "")]
    // Marks in any order, on one character: Vietnamese.
    [InlineData("e\u0323\u0302", "ệ")]
    [InlineData("e\u0302\u0323", "ệ")]
    // A mark that nothing composes with stays.
    [InlineData("q\u0308", "q\u0308")]
    // Korean, as macOS writes it.
    [InlineData("\u1112\u1161\u11ab\u1100\u1173\u11af", "한글")]
    // Excluded from composition: it comes apart.
    [InlineData("\u0958", "\u0915\u093C")]
    // Beyond the basic plane, and a dead letter that only looks like another.
    [InlineData("\U0001D15E", "\U0001D157\U0001D165")]
    [InlineData("😀", "😀")]
    [InlineData("\u212B", "Å")]
    public void Ids_that_look_the_same_are_spelled_the_same(string id, string normal)
    {
        Assert.Equal(normal, IdText.Normal(id));
        Assert.Equal(normal, IdText.Normal(normal));
    }

    /// <summary>A cell of a table may hold 32,767 characters, and a file many such cells.</summary>
    [Fact]
    public void Any_number_of_marks_is_put_in_order()
    {
        const int marks = 200_000;
        Assert.Equal(
            $"q{new string('\u0323', marks)}{new string('\u0308', marks)}",
            IdText.Normal("q" + string.Concat(Enumerable.Repeat("\u0308\u0323", marks)))
        );
    }

    [Theory]
    [InlineData("user-1")]
    [InlineData("Zoë Müller")]
    [InlineData("日本")]
    public void An_id_that_is_spelled_so_already_is_not_copied(string id) => Assert.Same(id, IdText.Normal(id));
}
