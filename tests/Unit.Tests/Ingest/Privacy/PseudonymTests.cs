using System.ComponentModel.DataAnnotations;
using System.Text;
using Pipeline.Hosting.Privacy;
using static Pipeline.Helpers.Samples.PseudonymKey;

namespace Pipeline.Unit.Tests.Ingest.Privacy;

public sealed class PseudonymTests
{
    static readonly Pseudonyms Ours = new(new PrivacyOptions { PseudonymKey = Hexadecimal });

    /// <summary>Computed by openssl and base32.</summary>
    [Theory]
    [InlineData("default", "ada", "p_vusc3ws3737uh6pgebbjnvfxrv")]
    [InlineData("default", " ada ", "p_vusc3ws3737uh6pgebbjnvfxrv")]
    [InlineData("acme", "ada", "p_rhsepuykhokbkic5rmyt34ns5m")]
    [InlineData("default", "Zoe\u0301", "p_5jxmev5mj5mut4sv5zn3benwov")]
    [InlineData("default", "Zo\u00e9", "p_5jxmev5mj5mut4sv5zn3benwov")]
    [InlineData("default", "cvat:nobody", "cvat:nobody")]
    public void Each_spelling_of_a_person_has_one_pseudonym_in_a_tenant(string tenant, string id, string pseudonym) =>
        Assert.Equal(pseudonym, Ours.Pseudonymize(tenant, id));

    [Fact]
    public void An_id_that_looks_like_a_pseudonym_is_an_id()
    {
        var twice = Ours.Pseudonymize("default", Ours.Pseudonymize("default", "ada"));
        Assert.NotEqual(Ours.Pseudonymize("default", "ada"), twice);
        Assert.Matches("^p_[a-z2-7]{26}$", twice);
    }

    [Fact]
    public void Without_a_key_an_id_is_itself()
    {
        var none = new Pseudonyms(new PrivacyOptions());
        Assert.Equal(
            (false, "ada", null),
            (none.IsEnabled, none.Pseudonymize("default", "ada"), none.AlternateId("default", "ada"))
        );
    }

    [Fact]
    public void A_key_may_stand_in_a_file()
    {
        var file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, Base64[..20] + "\n" + Base64[20..] + "\n");
            var options = new PrivacyOptions { PseudonymKeyFile = file };
            Assert.Empty(Wrong(options));
            Assert.Equal(Ours.Pseudonymize("default", "ada"), new Pseudonyms(options).Pseudonymize("default", "ada"));
            Assert.Contains(
                "set both directly and as a file",
                Wrong(new() { PseudonymKeyFile = file, PseudonymKey = Base64 }),
                StringComparison.Ordinal
            );
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData("00112233445566778899aabbccddeeff", "at least 32 bytes")]
    [InlineData("correct horse battery staple!", "base64 or hexadecimal")]
    public void A_key_that_cannot_be_used_is_refused_and_not_shown(string key, string why)
    {
        var wrong = Wrong(new() { PseudonymKey = key });
        Assert.Contains(why, wrong, StringComparison.Ordinal);
        Assert.DoesNotContain(key, wrong, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_that_is_not_there_is_refused() =>
        Assert.Contains("cannot be read", Wrong(new() { PseudonymKeyFile = "/none/key" }), StringComparison.Ordinal);

    [Theory]
    [InlineData(
        """{"algorithm":"mean","input":{"events":{"metric":"events","user_id":"ada"}}}""",
        """{"algorithm":"mean","input":{"events":{"metric":"events","user_id":"p_vusc3ws3737uh6pgebbjnvfxrv"}}}"""
    )]
    [InlineData(
        """{"requests":[{"input":{"events":{"user_id":"ada"}}},{"input":{"columns":{"user_id":[1,2]}}}]}""",
        """{"requests":[{"input":{"events":{"user_id":"p_vusc3ws3737uh6pgebbjnvfxrv"}}},{"input":{"columns":{"user_id":[1,2]}}}]}"""
    )]
    [InlineData(
        """{"input":{"events":{"user_id":"p_vusc3ws3737uh6pgebbjnvfxrv"}}}""",
        """{"input":{"events":{"user_id":"p_vusc3ws3737uh6pgebbjnvfxrv"}}}"""
    )]
    [InlineData("""{"user_id": """, """{"user_id": """)]
    public void A_request_names_the_pseudonym_of_whose_events_it_is_about(string request, string told) =>
        Assert.Equal(
            told,
            Encoding.UTF8.GetString(Ours.ApplyToAnalysisJobs("default", Encoding.UTF8.GetBytes(request)).Span)
        );

    [Fact]
    public void What_names_somebody_in_no_known_way_does_not_stay() =>
        Assert.Equal(
            """{"data":{"assignee":{}},"user_id":"p_vusc3ws3737uh6pgebbjnvfxrv"}""",
            Encoding.UTF8.GetString(
                new JsonRedactor(Ours, "default", PersonFields.InEvents).Write(
                    """{"data":{"assignee":{"id":"ada","user_id":"ada"}},"user_id":"ada"}"""u8
                )
            )
        );

    internal static string Wrong(PrivacyOptions options) =>
        string.Join('\n', options.Validate(new ValidationContext(options)).Select(r => r.ErrorMessage));
}
