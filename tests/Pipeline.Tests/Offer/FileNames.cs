using System.Text.Json;
using System.Text.RegularExpressions;

namespace Pipeline.Pipeline.Tests.Offer;

/// <summary>
/// Names that files other than C# define. They are read as text, so Python, Node and Docker are not needed.
/// </summary>
static class FileNames
{
    public static IEnumerable<string> Compose()
    {
        var compose = Read("compose/compose.yaml");
        IEnumerable<string> Keys(string section) =>
            Find(Find(compose, $@"^{section}:\n((?:[ #].*\n|\n)*)").Single(), @"^  ([\w-]+):");
        return
        [
            .. Keys("services").Select(name => $"service {name}"),
            .. Keys("volumes").Select(name => $"volume {name}"),
            .. Find(compose, @"(?<!\$)\$\{(\w+)").Select(name => $"variable {name}"),
        ];
    }

    public static IEnumerable<string> Dashboards() =>
        [
            .. ProductSource
                .Files("ops/grafana/dashboards", "*.json")
                .Select(file => $"dashboard {JsonElement.Parse(Read(file)).GetProperty("uid")}"),
            .. ProductSource
                .Files("ops/grafana/provisioning/datasources", "*.yaml")
                .SelectMany(file => Find(Read(file), @"^ +uid: (\S+)"))
                .Select(uid => $"datasource {uid}"),
        ];

    /// <summary>Commands, flags and variables, as the help texts list them, and what <c>.dev/env</c> exports.</summary>
    public static IEnumerable<string> Dev()
    {
        const string Flag = @"(?<![\w-])(\[?--?[a-z][a-z-]*)";
        var dev = Find(Read("dev"), "(?s)^(usage: .*)").Single();
        var simulate = ProductSource
            .Files("tools", "*.cs")
            .SelectMany(file => Find(Read(file), "(?s)usage: ./dev simulate(.*?)\"\"\""))
            .Single();
        return
        [
            .. from line in Find(dev, @"^  ([a-z]+\b(?: \S+)*)")
            from flag in Find(line, Flag).Append("")
            select $"./dev {Find(line, "^([a-z]+)").Single()} {flag}".TrimEnd(),
            .. Find(simulate, Flag).Select(flag => $"./dev simulate {flag}"),
            .. Find(Find(dev, "(?s)^environment:(.*?)^TEXT").Single(), @"\b([A-Z]*_[A-Z_]+|[A-Z]{5,})\b")
                .Select(name => $"variable {name}"),
            .. ProductSource
                .Files("tools", "*.sh")
                .SelectMany(file => Find(Read(file), @"(?<!# )\bassign ([A-Z_]+) "))
                .Select(name => $".dev/env {name}"),
        ];
    }

    public static IEnumerable<string> Grpc()
    {
        foreach (var file in ProductSource.Files("src", "*.proto"))
        {
            var (isOlder, scope) = (Path.GetFileName(Path.GetDirectoryName(file)) == "older", "");
            foreach (var line in File.ReadLines(file).Select(l => l.Split("//")[0].Trim()))
                if (line.EndsWith('{') || line == "}")
                    scope = line == "}" ? "" : $" {line.TrimEnd('{', ' ')}";
                else if (line.Length > 0)
                {
                    yield return $"{(isOlder ? "older" : "current")}{scope}: {line}";
                    // The form without a scope, in which the first release was recorded.
                    if (!isOlder && Regex.IsMatch(line, "=|^rpc "))
                        yield return $"proto {line}";
                }
        }
    }

    /// <summary>The public names of the module that algorithms import, with their members and parameters.</summary>
    public static IEnumerable<string> Python() => PythonNames("python/pipeline_algorithms.py");

    /// <summary>The names that the client's package exports, with their members and parameters.</summary>
    public static IEnumerable<string> PythonClient()
    {
        const string Folder = "python/client/pipeline_client";
        return from Match import in Regex.Matches(Read($"{Folder}/__init__.py"), @"(?m)^from \.(\w+) import (.*)")
            from name in PythonNames($"{Folder}/{import.Groups[1]}.py")
            where import.Groups[2].Value.Split(", ").Contains(name.Split(' ', '.')[1])
            select name;
    }

    static IEnumerable<string> PythonNames(string file)
    {
        var module = Regex.Replace(Read(file), "(?s)\"\"\".*?\"\"\"", "");
        foreach (var name in Find(module, @"^([A-Za-z]\w*) = "))
            yield return $"python {name}";
        foreach (var block in Find(module, @"^((?:def|class) [A-Za-z].*\n(?:[ )].*\n|\n)*)"))
        {
            var (name, isClass) = (
                Find(block, @"\A\w+ (\w+)").Single(),
                block.StartsWith("class", StringComparison.Ordinal)
            );
            yield return $"python {name}";
            foreach (var field in isClass ? Find(block, @"^    ([a-z]\w*):") : [])
                yield return $"python {name}.{field}";
            foreach (
                Match def in Regex.Matches(
                    block,
                    isClass ? @"(?ms)^    def ([a-z]\w*|__init__)\((.*?)\) ->" : @"(?s)\Adef (\w+)\((.*?)\) ->"
                )
            )
            foreach (var parameter in Find(def.Groups[2].Value, @"(\w+):").Append(""))
                yield return $"python {(isClass ? $"{name}." : "")}{def.Groups[1]}({parameter})";
        }
    }

    /// <summary>The package's entry points, their exports, and the members of the exported types.</summary>
    public static IEnumerable<string> Tracker()
    {
        foreach (var entry in JsonElement.Parse(Read("package.json")).GetProperty("exports").EnumerateObject())
        {
            yield return entry.Name;
            if (entry.Value.ValueKind == JsonValueKind.String)
            {
                foreach (var global in Find(Read(entry.Value.GetString()!), @"globalThis\.(\w+)=\{"))
                    yield return $"{entry.Name} global {global}";
                continue;
            }
            var file = entry.Value.GetProperty("types").GetString()!;
            // Two entry points may export a type of the same name, so each is read with the files it refers to.
            var declarations = string.Concat(
                Find(Read(file), @"^export .* from '\./(\w+)\.js'")
                    .Select(name => Read($"{Path.GetDirectoryName(file)}/{name}.d.ts"))
                    .Prepend(Read(file))
            );
            var exports = Find(Read(file), @"^export (?:type )?\{(.*)\}")
                .SelectMany(list => Find(list, @"(\w+) *(?:,|$)"))
                .Concat(Find(Read(file), @"^export (?:declare )?\w+ (\w+)"));
            foreach (var name in exports)
            {
                yield return $"{entry.Name} {name}";
                foreach (var body in Find(declarations, $@"^export [a-z ]+ {name}\b.*\{{\n((?: .*\n)*)"))
                foreach (var member in Find(body, @"^    (?:static |readonly )*(\w+)\??[:(<]"))
                    yield return $"{entry.Name} {name}.{member}";
            }
        }
    }

    static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root, path)).ReplaceLineEndings("\n");

    /// <summary>The first group of every match.</summary>
    static IEnumerable<string> Find(string text, string pattern) =>
        Regex.Matches(text, pattern, RegexOptions.Multiline).Select(m => m.Groups[1].Value);
}
