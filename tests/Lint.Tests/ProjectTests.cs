using System.Xml.Linq;

namespace Pipeline.Lint.Tests;

public sealed class ProjectTests
{
    static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["Contracts"] = [],
        ["Numerics"] = [],
        ["Hosting"] = ["Contracts"],
        ["Metrics"] = ["Contracts"],
        ["Sinks"] = ["Hosting", "Metrics", "Numerics"],
        ["Operations"] = ["Sinks"],
        ["PythonWorker"] = [],
        ["Analysis"] = ["Numerics", "PythonWorker", "Sinks"],
        ["Features"] = ["Analysis", "Operations"],
        ["Ingest"] = ["Features"],
        ["Processors"] = ["Features"],
        ["Cli"] = ["Ingest", "Processors"],
    };

    [Fact]
    public void Projects_refer_only_to_those_below_them()
    {
        var projects = SourceTree.Files(["src"], ".csproj").ToList();
        Assert.NotEmpty(projects);
        foreach (var project in projects)
        {
            var name = Path.GetFileNameWithoutExtension(project.Path);
            Assert.Contains(name, Allowed.Keys);
            SourceTree.AssertNone(References(project).Except(Allowed[name]).Select(r => $"{name} refers to {r}"));
        }
    }

    [Fact]
    public void Features_use_only_the_features_before_them()
    {
        List<string> order =
        [
            "Common",
            "People",
            "Statistics",
            "Pay",
            "Imports",
            "Connectors",
            "Labels",
            "Transforms",
            "Progress",
            "Alerts",
            "Mirror",
            "Conversions",
        ];
        var files = SourceTree.Files(["src/Features"], ".cs").Where(f => f.Path.Count('/') > 2).ToList();
        Assert.Equal(order.Order(), files.Select(f => f.Path.Split('/')[2]).Distinct().Order());

        SourceTree.AssertNone(
            from file in files
            from later in order.Skip(order.IndexOf(file.Path.Split('/')[2]) + 1)
            where file.Text.Contains($"Features.{later}", StringComparison.Ordinal)
            select $"{file} uses {later}"
        );
    }

    [Fact]
    public void Contracts_references_no_package() =>
        Assert.Empty(
            XDocument
                .Parse(SourceTree.Files(["src/Contracts"], ".csproj").Single().Text)
                .Descendants("PackageReference")
        );

    [Fact]
    public void The_oracle_shares_no_code_with_the_product()
    {
        var project = XDocument.Parse(SourceTree.Files(["tests/Oracle"], ".csproj").Single().Text);
        Assert.DoesNotContain(project.Descendants(), e =>
            e.Name.LocalName is "ProjectReference" or "PackageReference" or "Reference" or "Compile" or "Import"
        );
    }

    [Fact]
    public void Only_hosts_use_the_Kafka_and_RabbitMQ_clients() =>
        SourceTree.AssertNone(
            SourceTree
                .Files(
                    [.. Allowed.Keys.Except(["Ingest", "Processors", "Cli"]).Select(name => $"src/{name}")],
                    ".cs",
                    ".csproj"
                )
                // This folder has the Kafka code that both hosts share.
                .Where(f => !f.Path.StartsWith("src/Hosting/Kafka", StringComparison.Ordinal))
                .Where(f =>
                    f.Text.Contains("using Confluent.Kafka", StringComparison.Ordinal)
                    || f.Text.Contains("using RabbitMQ.Client", StringComparison.Ordinal)
                )
                .Select(f => f.Path)
        );

    [Fact]
    public void No_project_file_specifies_a_package_version() =>
        SourceTree.AssertNone(
            SourceTree
                .Files(["src", "tests", "tools"], ".csproj")
                .Where(f =>
                    XDocument
                        .Parse(f.Text)
                        .Descendants("PackageReference")
                        .Any(r => r.Attribute("Version") is not null || r.Element("Version") is not null)
                )
                .Select(f => f.Path)
        );

    static IEnumerable<string> References(SourceFile project) =>
        XDocument
            .Parse(project.Text)
            .Descendants("ProjectReference")
            .Select(r => Path.GetFileNameWithoutExtension(r.Attribute("Include")!.Value));
}
