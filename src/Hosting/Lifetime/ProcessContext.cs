using System.Diagnostics;

namespace Pipeline.Hosting.Lifetime;

/// <summary>
/// Abstracts the environment, standard output and exit of the current process. Tests override it to run many hosts and
/// commands in one process.
/// </summary>
class ProcessContext
{
    static readonly ProcessContext Default = new();
    static readonly AsyncLocal<ProcessContext?> Override = new();

    public static ProcessContext Current
    {
        get => Override.Value ?? Default;
        set => Override.Value = value;
    }

    public virtual int Id => Environment.ProcessId;

    /// <summary>Identifies the process within an installation.</summary>
    public string Name => $"{Environment.MachineName}:{Id}";

    /// <summary>The code that a host exits with after it has stopped.</summary>
    public virtual int ExitCode
    {
        get => Environment.ExitCode;
        set => Environment.ExitCode = value;
    }

    public virtual string? GetEnvironmentVariable(string name) => Environment.GetEnvironmentVariable(name);

    public virtual Stream OpenStandardOutput() => Console.OpenStandardOutput();

    public virtual WebApplicationBuilder CreateBuilder(string[] args) =>
        WebApplication.CreateBuilder(
            new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory }
        );

    public virtual WebApplication Build(WebApplicationBuilder builder) => builder.Build();

    public virtual void Exit(int code) => Environment.Exit(code);

    /// <summary>Terminates the process without the cleanup that <see cref="Exit"/> runs.</summary>
    public virtual void Kill() => Process.GetCurrentProcess().Kill();
}
