namespace Pipeline.Deploy.Tests;

/// <summary>The builds that <c>./dev test --deploy</c> makes before its tests (<c>tools/dev.d/deploy-test.sh</c>).</summary>
static class Builds
{
    /// <summary>The tests that use these builds start many servers, so they run one after another.</summary>
    public const string Collection = "Builds";

    /// <summary>The working tree with a higher version and one more migration, which creates <c>control.next_release</c>.</summary>
    public const string NextVersion = "77.0.0";

    /// <summary>The fixture with a database that the previous release wrote.</summary>
    public const string PreviousFormat = "format-6";

    /// <summary>The images' repository. Its tags are the three versions and <c>VERSION-slim</c>. The next one has no Python.</summary>
    public const string Image = "pipeline-test";

    /// <summary>The output of <c>./dev release</c> for the working tree.</summary>
    public static string Current => Folder("current");

    public static string CurrentArchive => Archive("current");

    public static string CurrentVersion => VersionOf(CurrentArchive);

    public static string NextArchive => Archive("next");

    /// <summary>The previous release, as its own <c>./dev release</c> builds it.</summary>
    public static string PreviousArchive => Archive("previous");

    public static string PreviousVersion => VersionOf(PreviousArchive);

    public static string PreviousChart => $"{Folder("previous")}/pipeline-{PreviousVersion}.tgz";

    static string Archive(string build) => Directory.GetFiles(Folder(build), "pipeline-*-linux-*.tar.gz").Single();

    static string VersionOf(string archive) => Path.GetFileName(archive).Split("-linux-")[0]["pipeline-".Length..];

    static string Folder(string name)
    {
        var builds = Environment.GetEnvironmentVariable("PIPELINE_TEST_BUILDS");
        Assert.SkipWhen(string.IsNullOrEmpty(builds), "This test needs release builds. Run ./dev test --deploy.");
        return Path.Combine(builds, name);
    }
}
