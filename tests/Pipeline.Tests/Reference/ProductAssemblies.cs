using System.Reflection;
using System.Runtime.Loader;
using Pipeline.Hosting;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Reference;

/// <summary>The built product. Types are found by their simple name, so they can move between projects.</summary>
static class ProductAssemblies
{
    const BindingFlags AnyStatic = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static;

    public static IReadOnlyList<Assembly> All { get; } = Load();

    public static ILookup<string, Type> Types { get; } = All.SelectMany(a => a.GetTypes()).ToLookup(t => t.Name);

    public static Type Type(string name) => Assert.Single(Types[name]);

    public static T Call<T>(string type, string name, params object?[] arguments) =>
        (T)Type(type).GetMethod(name, AnyStatic)!.Invoke(null, arguments)!;

    public static HostProgram Host(string name) => Call<HostProgram>($"{name}Host", "Program", name);

    /// <summary>The command's output folder contains both hosts and all their dependencies.</summary>
    static List<Assembly> Load()
    {
        var folder = HostBuild.Folder("Cli");
        AssemblyLoadContext.Default.Resolving += (context, name) =>
            Path.Combine(folder, $"{name.Name}.dll") is var path && File.Exists(path)
                ? context.LoadFromAssemblyPath(path)
                : null;
        return
        [
            .. Directory
                .GetFiles(folder, "Pipeline.*.dll")
                .Select(path => Path.GetFileNameWithoutExtension(path))
                .Append("pipeline")
                .Select(Assembly.Load),
        ];
    }
}
