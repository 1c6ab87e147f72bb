using System.Collections;
using System.CommandLine;
using System.Reflection;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Pipeline.Contracts;
using Pipeline.Contracts.Analysis;
using Pipeline.Contracts.Events;
using Pipeline.Hosting;
using Pipeline.Sinks.Influx;
using static Pipeline.Pipeline.Tests.Offer.ProductSource;

namespace Pipeline.Pipeline.Tests.Offer;

/// <summary>Names that the C# code defines: by reflection where possible, otherwise from its syntax.</summary>
static class CodeNames
{
    const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    static IEnumerable<string> Roles => ProductAssemblies.Field<string[]>("Roles", "All");

    public static IEnumerable<string> PublicTypes(string assembly) =>
        ProductAssemblies
            .Named(assembly)
            .GetExportedTypes()
            .SelectMany(t => t.GetMembers(Declared).Select(m => $"{t} {m.MemberType} {m}").Prepend($"{t}"));

    public static IEnumerable<string> EntryPoints() =>
        from assembly in ProductAssemblies.All
        let program = assembly.EntryPoint?.DeclaringType
        where program is not null
        from name in (string[])(program.IsPublic ? ["entry point", $"public class {program}"] : ["entry point"])
        select $"{assembly.GetName().Name}.dll {name}";

    public static IEnumerable<string> Settings()
    {
        using var settings = new StreamReader(typeof(HostProgram).Assembly.GetManifestResourceStream("Settings.txt")!);
        var variables = Calls("GetEnvironmentVariable").SelectMany(c => Strings(c.ArgumentList));
        return
        [
            .. settings.ReadToEnd().Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries),
            .. variables.Select(v => $"variable {v}"),
            .. Roles.Select(r => $"role {r}"),
        ];
    }

    public static IEnumerable<string> Commands() =>
        [
            .. CommandTree("pipeline", ProductAssemblies.Call<Command>("CommandLine", "CreateRoot", [null])),
            .. HostFlags("Ingest"),
            .. HostFlags("Processors"),
            // The commands that start hosts parse these flags by hand.
            .. from literal in All<LiteralExpressionSyntax>()
            where IsInType(literal, "HostSubcommands") || IsInType(literal, "AllHosts")
            where Regex.IsMatch(literal.Token.ValueText, "^--[a-z-]+$")
            select $"pipeline host flag {literal.Token.ValueText}",
            .. Constants<int>(ProductAssemblies.Type("CommandLine")).Select(code => $"pipeline exit code {code}"),
            // With --json, most commands print the HTTP response. These are the fields that commands set themselves.
            .. from assignment in All<AssignmentExpressionSyntax>()
            where
                IsInCli(assignment) && !IsInType(assignment, "DemoLiveEvents") && !IsInType(assignment, "DemoExamples")
            where !IsInType(assignment, "DemoCustomEvents")
            from field in Strings(
                assignment switch
                {
                    { Left: ElementAccessExpressionSyntax element } => element.ArgumentList,
                    { Left: ImplicitElementAccessSyntax element, Parent.Parent: ObjectCreationExpressionSyntax } =>
                        element.ArgumentList,
                    _ => null,
                }
            )
            select $"pipeline JSON field {field}",
        ];

    /// <summary>An HTTP error is created with its status as the first argument and its code as the second.</summary>
    public static IEnumerable<string> ErrorCodes() =>
        [
            .. from creation in All<BaseObjectCreationExpressionSyntax>()
            let status = Regex.Match(
                $"{creation.ArgumentList?.Arguments.FirstOrDefault()}",
                @"^(?:StatusCodes\.Status)?([45]\d\d)(?:[A-Z]\w+)?$"
            )
            where
                status.Success
                || NameOf((creation as ObjectCreationExpressionSyntax)?.Type) is "Problem" or "AccessRefusal"
            from code in Strings(creation.ArgumentList, 1)
            select $"http {code} {status.Groups[1]}".TrimEnd(),
            .. Enumerable
                .Range(400, 200)
                .Select(s => $"http {ProductAssemblies.Call<dynamic>("Problem", "FromStatus", s).Code}"),
            .. Enum.GetValues<FaultReason>().Select(r => $"event {new EventFault(r).Code}"),
            .. Enum.GetValues<AnalysisFaultCode>().Select(r => $"analysis {new AnalysisFault(r, "").Code}"),
            .. Constants<string>(typeof(NoteCodes)).Select(code => $"note {code}"),
        ];

    /// <summary>
    /// Headers, parameters and fields that handlers read or write by hand. OpenAPI does not list them all.
    /// </summary>
    public static IEnumerable<string> HandwrittenHttp() =>
        [
            .. from literal in All<LiteralExpressionSyntax>()
            where Regex.IsMatch(literal.Token.ValueText, "^X-(?!Influx)[A-Za-z-]+$")
            select $"header {literal.Token.ValueText}",
            .. All<ElementAccessExpressionSyntax>()
                .Where(e => NameOf(e.Expression) is "Query" or "query")
                .SelectMany(e => Strings(e.ArgumentList))
                .Select(name => $"query ?{name}"),
            .. Calls("TryGetValue")
                .Where(c => NameOf((c.Expression as MemberAccessExpressionSyntax)?.Expression) is "Query" or "query")
                .SelectMany(c => Strings(c.ArgumentList))
                .Select(name => $"query ?{name}"),
            .. ProductAssemblies
                .Field<IDictionary>("TableMapping", "Parameters")
                .Keys.Cast<string>()
                .Select(name => $"table import ?{name}"),
            .. ProductAssemblies
                .Field<string[]>("Float64Request", "KnownParameters")
                .Select(name => $"float64 analysis ?{name}"),
            .. from call in Calls(
                "WriteString",
                "WriteNumber",
                "WriteBoolean",
                "WritePropertyName",
                "WriteStartObject",
                "WriteStartArray"
            )
            where IsInType(call, "AnalysisResponseWriter")
            from field in Strings(call.ArgumentList)
            select $"analysis response field {field}",
        ];

    public static IEnumerable<string> Messaging()
    {
        var kafka = Activator.CreateInstance(
            ProductAssemblies.Types["KafkaOptions"].Single(t => t.GetMethod("GroupOf") is not null)
        )!;
        var rabbitMq = Activator.CreateInstance(ProductAssemblies.Type("RabbitMqNames"), "")!;
        return
        [
            .. typeof(Topics).GetFields().Select(f => $"kafka {f.Name} {f.GetValue(null)}"),
            $"kafka group {((dynamic)kafka).GroupOf("{role}")}",
            .. from method in rabbitMq.GetType().GetMethods(Declared)
            where !method.IsStatic
            let arguments = method
                .GetParameters()
                .Select(p => p.ParameterType == typeof(TimeSpan) ? TimeSpan.FromSeconds(1) : (object)"{name}")
            select $"rabbitmq {method.Invoke(rabbitMq, [.. arguments])}",
            .. from index in All<BracketedArgumentListSyntax>()
            from header in Strings(index)
            where header.StartsWith("pipeline-", StringComparison.Ordinal)
            select $"rabbitmq header {header}",
        ];
    }

    public static IEnumerable<string> InfluxDb()
    {
        const string Scheduled = InfluxErasure.AnalysesMeasurement;
        return
        [
            .. Enum.GetValues<EventType>()
                .Where(t => t is not (EventType.None or EventType.Label))
                .SelectMany(EventPointNames),
            .. from tuple in All<TupleExpressionSyntax>()
            where IsInType(tuple, "ScheduledPoint") && tuple.Arguments[0].Expression is LiteralExpressionSyntax
            select $"{Scheduled} tag {Strings(tuple.Arguments[0].Expression).Single()}",
            // Its other fields are those of the algorithm's result.
            .. from literal in All<LiteralExpressionSyntax>()
            where IsInType(literal, "ScheduledPoint")
            from field in Regex.Matches(literal.Token.ValueText, @"(\w+)=")
            select $"{Scheduled} field {field.Groups[1]}",
        ];
    }

    static IEnumerable<string> EventPointNames(EventType type)
    {
        var body = Encoding.UTF8.GetBytes(EventSchema.Example(type).ToJsonString());
        var (parsed, line) = (new ParsedEvent(), new LineProtocol());
        Assert.False(EventParser.Parse(body, ref parsed).Exists);
        EventPoint.Write(line, parsed, body, new(Guid.Empty, "tool"u8.ToArray(), CorrectionUs: 1));
        var parts = Encoding.UTF8.GetString(line.Bytes.Span).Split(' ', 2);
        IEnumerable<string> Keys(string kind, string pairs) =>
            Regex.Matches(pairs, @"(\w+)=").Select(m => $"{parts[0].Split(',')[0]} {kind} {m.Groups[1]}");
        return [.. Keys("tag", parts[0]), .. Keys("field", parts[1])];
    }

    static IEnumerable<string> CommandTree(string path, Command command) =>
        [
            path,
            .. command.Aliases.Select(alias => $"{path} alias {alias}"),
            .. command.Arguments.Select((_, i) => $"{path} argument {i + 1}"),
            .. command.Options.SelectMany(o => o.Aliases.Append(o.Name)).Select(flag => $"{path} {flag}"),
            .. command.Subcommands.SelectMany(c => CommandTree($"{path} {c.Name}", c)),
        ];

    static IEnumerable<string> HostFlags(string host) =>
        Regex
            .Matches(new HostCommands(host, ProductAssemblies.Host(host).Commands).Usage("", []), @"(?m)^  (--[a-z-]+)")
            .Select(flag => $"Pipeline.{host} {flag.Groups[1]}");

    static IEnumerable<T> Constants<T>(Type type) =>
        type.GetFields().Where(f => f.IsLiteral).Select(f => f.GetValue(null)).OfType<T>();
}
