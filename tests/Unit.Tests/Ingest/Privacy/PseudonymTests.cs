using System.ComponentModel.DataAnnotations;
using System.Text;
using Pipeline.Hosting.Privacy;
using static Pipeline.Helpers.Samples.PseudonymKey;

namespace Pipeline.Unit.Tests.Ingest.Privacy;

public sealed class PseudonymTests
{
    static readonly Pseudonyms Ours = new(new PrivacyOptions { PseudonymKey = Hexadecimal });

    /// <summary>The expected values were computed with openssl and base32.</summary>
    [Theory]
    [InlineData("default", "ada", "p_vusc3ws3737uh6pgebbjnvfxrv")]
    [InlineData("default", " ada ", "p_vusc3ws3737uh6pgebbjnvfxrv")]
    [InlineData("acme", "ada", "p_rhsepuykhokbkic5rmyt34ns5m")]
    [InlineData("default", "Zoe\u0301", "p_5jxmev5mj5mut4sv5zn3benwov")]
    [InlineData("default", "Zo\u00e9", "p_5jxmev5mj5mut4sv5zn3benwov")]
    [InlineData("default", "cvat:nobody", "cvat:nobody")]
    public void All_spellings_of_an_id_have_the_same_pseudonym_within_a_tenant(
        string tenant,
        string id,
        string pseudonym
    ) => Assert.Equal(pseudonym, Ours.Pseudonymize(tenant, id));

    [Fact]
    public void An_id_that_looks_like_a_pseudonym_is_still_pseudonymized()
    {
        var twice = Ours.Pseudonymize("default", Ours.Pseudonymize("default", "ada"));
        Assert.NotEqual(Ours.Pseudonymize("default", "ada"), twice);
        Assert.Matches("^p_[a-z2-7]{26}$", twice);
    }

    [Fact]
    public void Ids_are_unchanged_without_a_key()
    {
        var none = new Pseudonyms(new PrivacyOptions());
        Assert.Equal(
            (false, "ada", null),
            (none.IsEnabled, none.Pseudonymize("default", "ada"), none.AlternateId("default", "ada"))
        );
    }

    [Fact]
    public void The_key_can_be_read_from_a_file()
    {
        var file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, Base64[..20] + "\n" + Base64[20..] + "\n");
            var options = new PrivacyOptions { PseudonymKeyFile = file };
            Assert.Empty(ValidationErrors(options));
            Assert.Equal(Ours.Pseudonymize("default", "ada"), new Pseudonyms(options).Pseudonymize("default", "ada"));
            Assert.Contains(
                "set both directly and as a file",
                ValidationErrors(new() { PseudonymKeyFile = file, PseudonymKey = Base64 }),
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
    public void An_invalid_key_is_rejected_without_showing_it(string key, string why)
    {
        var errors = ValidationErrors(new() { PseudonymKey = key });
        Assert.Contains(why, errors, StringComparison.Ordinal);
        Assert.DoesNotContain(key, errors, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_key_file_is_rejected() =>
        Assert.Contains(
            "cannot be read",
            ValidationErrors(new() { PseudonymKeyFile = "/none/key" }),
            StringComparison.Ordinal
        );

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
    [InlineData(
        """{"input":{"events":{"share":"data.assignee!=ada"}}}""",
        """{"input":{"events":{"share":"data.assignee!=p_vusc3ws3737uh6pgebbjnvfxrv"}}}"""
    )]
    [InlineData(
        """{"input":{"events":{"filter":["data.review.userId=ada","data.by=ada"]}}}""",
        """{"input":{"events":{"filter":["data.review.userId=p_vusc3ws3737uh6pgebbjnvfxrv","data.by=ada"]}}}"""
    )]
    [InlineData(
        """{"input":{"events":{"filter":{"data.review.assignee":"ada"}}}}""",
        """{"input":{"events":{"filter":{"data.review.assignee":"p_vusc3ws3737uh6pgebbjnvfxrv"}}}}"""
    )]
    [InlineData(
        """{"input":{"events":{"filter":["data.assignee!=null","data.assignee=None","data.assignee=\\ada"]}}}""",
        """{"input":{"events":{"filter":["data.assignee!=null","data.assignee=None","data.assignee=\\p_vusc3ws3737uh6pgebbjnvfxrv"]}}}"""
    )]
    [InlineData(
        """{"input":{"events":{"filter":["data.assignee == ada","data.assignee='ada'"]}}}""",
        """{"input":{"events":{"filter":["data.assignee == p_vusc3ws3737uh6pgebbjnvfxrv","data.assignee='p_vusc3ws3737uh6pgebbjnvfxrv'"]}}}"""
    )]
    [InlineData("""{"user_id": """, """{"user_id": """)]
    public void The_user_id_in_an_analysis_request_is_replaced_with_its_pseudonym(string request, string expected) =>
        Assert.Equal(
            expected,
            Encoding.UTF8.GetString(Ours.ApplyToAnalysisJobs("default", Encoding.UTF8.GetBytes(request)).Span)
        );

    [Fact]
    public void Ids_in_a_person_field_of_an_unknown_shape_are_removed() =>
        Assert.Equal(
            """{"data":{"assignee":{}},"user_id":"p_vusc3ws3737uh6pgebbjnvfxrv"}""",
            Encoding.UTF8.GetString(
                new JsonRedactor(Ours, "default", PersonFields.InEvents).Write(
                    """{"data":{"assignee":{"id":"ada","user_id":"ada"}},"user_id":"ada"}"""u8
                )
            )
        );

    internal static string ValidationErrors(PrivacyOptions options) =>
        string.Join('\n', options.Validate(new ValidationContext(options)).Select(r => r.ErrorMessage));
}
