using System.Text.RegularExpressions;
using Pipeline.Deploy.Tests.Packages;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Clients;

/// <summary>The package in <c>python/client</c>, against a real pipeline.</summary>
[Slow]
public sealed class PythonClientTests(PythonClientPipeline pipeline) : IClassFixture<PythonClientPipeline>, IDisposable
{
    const string Python = "/usr/bin/python3";

    readonly OutsideFolder _folder = new();

    [Fact]
    public async Task Pytest_passes()
    {
        await RequireModulesAsync("pytest", "pandas");

        var output = await _folder.RunAsync(
            $"""{await pipeline.StartOnceAsync()}; cd "$REPO/python/client"; {Python} -B -m pytest -q --tb=short"""
        );

        CurrentTest.Log(output.TrimEnd().Split('\n')[^1]);
        Assert.Matches(@"(?m)^\d+ passed", output);
    }

    [Theory]
    [InlineData("./pipeline_client-")]
    [InlineData("git+")]
    public async Task The_package_installs_as_the_guide_says_and_runs_its_example(string source)
    {
        await RequireModulesAsync("pip", "setuptools", "wheel", "pandas");
        var install = Assert.Single(
            Documentation.Commands("docs/send/python.md", "Send and query events from Python").Split('\n'),
            line => line.Contains(source, StringComparison.Ordinal)
        );

        // The repository is a small copy, so that it has the uncommitted changes. Each run has its own event name.
        var output = await _folder.RunAsync(
            $$"""
            {{await pipeline.StartOnceAsync()}}
            mkdir repository
            (cd "$REPO" && cp -r --parents python/client dev tools/dev.d LICENSE .gitignore Directory.*.props Pipeline.sln "$OLDPWD/repository")
            git -C repository init -q
            git -C repository add -A
            git -C repository -c user.name=Test -c user.email=test@example.com -c commit.gpgsign=false commit -qm Copy
            repository/dev release --only python --out .
            sha256sum --check SHA256SUMS

            {{Python}} -m venv --without-pip --system-site-packages venv
            pip() { venv/bin/python -m pip --isolated "$@" --no-index --no-build-isolation --no-cache-dir; }
            GIT_URL=file://$PWD/repository
            {{install}}
            rm -rf repository
            cd venv/lib/python3*/site-packages
            test -f pipeline_client/py.typed
            cmp "$(find pipeline_client-{{VersionTests.Version}}.dist-info -name LICENSE)" "$REPO/LICENSE"
            cd -

            example() { sed -n '/^```python/,/^```$/p' "$1" | sed '/^```/d'; }
            example "$REPO/docs/send/python.md" | sed 's/task_step/step_{{Guid.NewGuid():N}}/' >guide.py
            example "$REPO/python/client/README.md" | sed 's|"http://localhost:8080"||' >readme.py
            venv/bin/python -W error::UserWarning guide.py
            venv/bin/python -W error::UserWarning readme.py
            """
        );

        var words = Regex.Replace(output, @"\s+", " ");
        Assert.All(
            [
                $"pipeline_client-{VersionTests.Version}-py3-none-any.whl",
                "Stats(accepted=120, rejected=0, dropped=0, pending=0)",
                "opened 60 edited 40 submitted 20 ",
                "[0, 200) 20 [200, 400) 20 [400, 600) 20 ",
                "'max': 120",
            ],
            expected => Assert.Contains(expected, words, StringComparison.Ordinal)
        );
    }

    static async Task RequireModulesAsync(params string[] modules)
    {
        var (exitCode, _) = await Bash.RunAsync(
            $"{Python} -c 'import importlib.util, sys; sys.exit(not all(map(importlib.util.find_spec, sys.argv[1:])))' {string.Join(' ', modules)}",
            TimeSpan.FromMinutes(1)
        );
        Assert.SkipUnless(exitCode == 0, $"apt-get install {string.Join(' ', modules.Select(m => $"python3-{m}"))}");
    }

    public void Dispose() => _folder.Dispose();
}
