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
    // Vietnamese has several combining marks on one character, which may come in any order.
    [InlineData("e\u0323\u0302", "ệ")]
    [InlineData("e\u0302\u0323", "ệ")]
    // A combining mark without a composed form is kept.
    [InlineData("q\u0308", "q\u0308")]
    // Korean, as macOS writes it.
    [InlineData("\u1112\u1161\u11ab\u1100\u1173\u11af", "한글")]
    // This character is excluded from composition, so it is decomposed.
    [InlineData("\u0958", "\u0915\u093C")]
    // Characters outside the Basic Multilingual Plane, and the angstrom sign, which only looks like the letter Å.
    [InlineData("\U0001D15E", "\U0001D157\U0001D165")]
    [InlineData("😀", "😀")]
    [InlineData("\u212B", "Å")]
    public void Ids_that_look_the_same_normalize_to_the_same_string(string id, string normal)
    {
        Assert.Equal(normal, IdText.Normal(id));
        Assert.Equal(normal, IdText.Normal(normal));
    }

    /// <summary>A spreadsheet cell can hold 32,767 characters, and a file can have many such cells.</summary>
    [Fact]
    public void A_very_long_run_of_combining_marks_is_sorted()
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
    public void An_id_that_is_already_normalized_is_not_copied(string id) => Assert.Same(id, IdText.Normal(id));
}
