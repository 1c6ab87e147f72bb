using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Support;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.Serialization;

namespace Pipeline.Deploy.Tests.Kubernetes;

/// <summary>Renders the chart without a cluster.</summary>
static class Chart
{
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    public static string Folder => Path.Combine(Repository.Root, "deploy/helm/pipeline");

    /// <param name="file">A file in the chart's folder <c>ci</c>, without <c>-values.yaml</c>.</param>
    public static string Template(string file) =>
        $"'{DeployTools.Helm}' template pipeline '{Folder}' -f '{Folder}/ci/{file}-values.yaml'";

    /// <summary>The output lacks Helm's notices about the chart's links.</summary>
    public static async Task<(int ExitCode, string Output)> RenderAsync(string file, string values, string options = "")
    {
        var (exitCode, output) = await Bash.RunAsync(
            $"({Template(file)} {options} -f - <<'END'\n{values}\nEND\n)",
            Deadline
        );
        var lines = output.Split('\n').Where(line => !line.Contains("found symbolic link", StringComparison.Ordinal));
        return (exitCode, string.Join('\n', lines));
    }

    /// <returns>The objects by <c>KIND/NAME</c>. All their scalars are strings.</returns>
    public static async Task<Dictionary<string, JsonNode>> ObjectsAsync(string file, string values = "")
    {
        var (exitCode, output) = await RenderAsync(file, values);
        Assert.True(exitCode == 0, output);
        var (parser, yaml) = (
            new Parser(new StringReader(output)),
            new DeserializerBuilder().WithDuplicateKeyChecking().Build()
        );
        var objects = new Dictionary<string, JsonNode>();
        parser.Consume<StreamStart>();
        while (parser.Accept<DocumentStart>(out _))
            if (JsonSerializer.SerializeToNode(yaml.Deserialize(parser)) is JsonObject item)
                objects.Add($"{item["kind"]}/{item["metadata"]!["name"]}", item);
        return objects;
    }

    /// <returns>Null if the object has no pods.</returns>
    public static JsonNode? PodSpec(this JsonNode item) =>
        (string?)item["kind"] == "Pod"
            ? item["spec"]
            : (item["spec"]?["jobTemplate"] ?? item)["spec"]?["template"]?["spec"];

    public static Dictionary<string, string?> Variables(this JsonNode item) =>
        item.PodSpec()!["containers"]![0]!["env"]!
            .AsArray()
            .ToDictionary(v => (string)v!["name"]!, v => (string?)v!["value"]);
}
