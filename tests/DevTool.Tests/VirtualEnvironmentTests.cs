using System.IO.Compression;
using System.Net;
using System.Text;
using Pipeline.Support;

namespace Pipeline.DevTool.Tests;

/// <summary>
/// The virtual environment that <c>./dev up</c> creates when a package index is reachable. The tests serve a local
/// index of empty packages that have the names of the real ones.
/// </summary>
[Release]
public sealed class VirtualEnvironmentTests : IAsyncDisposable
{
    static readonly (string Project, string Module)[] Packages =
    [
        ("numpy", "numpy"),
        ("scipy", "scipy"),
        ("scikit-learn", "sklearn"),
        ("statsmodels", "statsmodels"),
    ];

    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-test-venv-").FullName;
    readonly HttpListener _index = new();
    readonly int _port = Ports.Free();

    public VirtualEnvironmentTests()
    {
        Directory.CreateDirectory(Path.Combine(_folder, ".dev", "log"));
        Directory.CreateDirectory(Path.Combine(_folder, "python"));
        foreach (var file in (string[])["worker.py", "pyproject.toml"])
            File.Copy(Path.Combine(Repository.Root, "python", file), Path.Combine(_folder, "python", file));
        Directory.CreateSymbolicLink(
            Path.Combine(_folder, "python", "pipeline_runtime"),
            Path.Combine(Repository.Root, "python", "pipeline_runtime")
        );
        _index.Prefixes.Add($"http://127.0.0.1:{_port}/");
        _index.Start();
        _ = ServeAsync();
    }

    /// <summary>Runs the shell functions of ./dev with a temporary folder as the repository.</summary>
    async Task<string> RunAsync(string command, string index = "")
    {
        var (_, output) = await Bash.RunAsync(
            $"""
            set -eu; unset PIPELINE_PYTHON; REPO={_folder}; STATE=$REPO/.dev; export PIP_INDEX_URL={(
                index.Length > 0 ? index : $"http://127.0.0.1:{_port}/simple"
            )} PIP_NO_CACHE_DIR=1
            . tools/dev.d/lib.sh; . tools/dev.d/python.sh; python_ensure() {"{"} say "Debian's packages are asked for"; {"}"}
            {command}
            """,
            TimeSpan.FromMinutes(3)
        );
        return output;
    }

    [Fact]
    public async Task The_environment_is_created_once_and_recreated_when_pyproject_toml_changes()
    {
        if ((await RunAsync("python_base || true")).Trim().Length == 0)
            Assert.Skip("This test needs Python 3.10 or later with venv and ensurepip.");
        var firstRun = await RunAsync("python_prepare; python_interpreter");
        Assert.Contains("creating a virtual environment", firstRun, StringComparison.Ordinal);
        Assert.EndsWith($"{_folder}/.dev/python/bin/python\n", firstRun, StringComparison.Ordinal);
        Assert.Equal(
            "99.0\n",
            await RunAsync("$(python_interpreter) -c 'import sklearn, numpy; print(numpy.__version__)'")
        );
        Assert.Equal($"{_folder}/.dev/python/bin/python\n", await RunAsync("python_prepare; python_interpreter"));
        await File.AppendAllTextAsync(Path.Combine(_folder, "python", "pyproject.toml"), "# changed\n");
        Assert.Equal("", await RunAsync("python_interpreter"));
        Assert.Contains("creating a virtual environment", await RunAsync("python_prepare"), StringComparison.Ordinal);
        Assert.Equal("/mine\n", await RunAsync("PIPELINE_PYTHON=/mine; python_prepare; python_interpreter"));
    }

    [Fact]
    public async Task Debian_packages_are_the_fallback_if_the_index_is_unreachable_or_lacks_a_package()
    {
        Assert.Equal(
            "Debian's packages are asked for\n",
            await RunAsync("python_prepare; python_interpreter", "http://127.0.0.1:1/simple")
        );
        if ((await RunAsync("python_base || true")).Trim().Length == 0)
            Assert.Skip("This test needs Python 3.10 or later with venv and ensurepip.");
        await File.WriteAllTextAsync(
            Path.Combine(_folder, "python", "pyproject.toml"),
            "[project]\nname = \"p\"\nversion = \"1\"\ndependencies = [\"numpy\", \"no-such-package>=1\"]\n"
        );
        var output = await RunAsync("python_prepare; python_interpreter");
        Assert.Contains("no-such-package", output, StringComparison.Ordinal);
        Assert.EndsWith("Debian's packages are asked for\n", output, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(_folder, ".dev", "python")));
    }

    /// <summary>PEP 503: a page for each project, with links to its files.</summary>
    async Task ServeAsync()
    {
        while (_index.IsListening)
        {
            HttpListenerContext http;
            try
            {
                http = await _index.GetContextAsync();
            }
            catch (Exception e) when (e is HttpListenerException or ObjectDisposedException)
            {
                return;
            }
            var part = http.Request.Url!.AbsolutePath.Trim('/').Split('/')[^1];
            var (project, module) = Packages.FirstOrDefault(p =>
                p.Project == part || part.StartsWith(p.Project.Replace('-', '_') + "-", StringComparison.Ordinal)
            );
            var body =
                project is null ? []
                : part.EndsWith(".whl", StringComparison.Ordinal) ? Wheel(project, module)
                : Encoding.UTF8.GetBytes($"<a href=\"/files/{project.Replace('-', '_')}-99.0-py3-none-any.whl\">x</a>");
            http.Response.StatusCode = project is null ? 404 : 200;
            http.Response.ContentType = part.EndsWith(".whl", StringComparison.Ordinal)
                ? "application/octet-stream"
                : "text/html";
            http.Response.Close(body, willBlock: false);
        }
    }

    static byte[] Wheel(string project, string module)
    {
        using var bytes = new MemoryStream();
        using (var wheel = new ZipArchive(bytes, ZipArchiveMode.Create))
        {
            var distInfo = $"{project.Replace('-', '_')}-99.0.dist-info";
            foreach (
                var (name, text) in ((string, string)[])
                    [
                        ($"{module}/__init__.py", "__version__ = \"99.0\"\n"),
                        ($"{distInfo}/METADATA", $"Metadata-Version: 2.1\nName: {project}\nVersion: 99.0\n"),
                        (
                            $"{distInfo}/WHEEL",
                            "Wheel-Version: 1.0\nGenerator: test\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
                        ),
                        ($"{distInfo}/RECORD", ""),
                    ]
            )
            {
                using var entry = wheel.CreateEntry(name).Open();
                entry.Write(Encoding.UTF8.GetBytes(text));
            }
        }
        return bytes.ToArray();
    }

    public ValueTask DisposeAsync()
    {
        _index.Close();
        Directory.Delete(_folder, recursive: true);
        return ValueTask.CompletedTask;
    }
}
