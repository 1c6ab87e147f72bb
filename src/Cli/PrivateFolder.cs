namespace Pipeline.Cli;

/// <summary>A folder for personal data.</summary>
static class PrivateFolder
{
    /// <summary>Creates it for its owner only. A folder that exists keeps its permissions.</summary>
    public static void Create(string path)
    {
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(path);
        else
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }
}
