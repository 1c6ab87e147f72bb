using System.ComponentModel.DataAnnotations;

namespace Pipeline.Analysis.Python;

enum PythonUse
{
    /// <summary>Workers are forked and isolated. Linux only.</summary>
    On,

    /// <summary>Each worker is a separate program. Works on every operating system, but without isolation.</summary>
    Embedded,

    /// <summary>Only native algorithms run.</summary>
    Off,
}

/// <summary>
/// Where the Python algorithms are, how they run, and their limits. Part of the section <c>Pipeline:Analysis</c>.
/// </summary>
class PythonOptions : IValidatableObject
{
    /// <summary>
    /// <c>on</c>: isolated workers, Linux only. <c>embedded</c>: workers for every system, without isolation.
    /// <c>off</c>: only native algorithms. Default on.
    /// </summary>
    public PythonUse Python { get; set; } = PythonUse.On;

    /// <summary>
    /// The Python interpreter. Default: <c>python3</c> on PATH or <c>/usr/bin/python3</c>, whichever has the required
    /// packages.
    /// </summary>
    public string PythonInterpreter { get; set; } = "";

    /// <summary>
    /// The folder that contains <c>worker.py</c>. Default: a folder <c>python</c> next to the program or in a parent
    /// folder.
    /// </summary>
    public string PythonFolder { get; set; } = "";

    /// <summary>
    /// A folder of your own algorithm files. They are added to the built-in Python algorithms, and override those with
    /// the same name. Default: none.
    /// </summary>
    public string PythonAlgorithms { get; set; } = "";

    /// <summary>
    /// The maximum number of Python workers. Each runs one call at a time. Default: the number of cores.
    /// </summary>
    [Range(1, 256)]
    public int PythonWorkersMax { get; set; } = Environment.ProcessorCount;

    /// <summary>How many calls may wait for a worker. Further calls are rejected. Default 64.</summary>
    [Range(1, 100_000)]
    public int PythonWaitersMax { get; set; } = 64;

    /// <summary>
    /// The size limit of a call's input arrays, and separately of its result arrays, in bytes. Default 64 MiB (about 8
    /// million numbers).
    /// </summary>
    [Range(64 * 1024, 1024 * 1024 * 1024)]
    public int PythonArrayBytesMax { get; set; } = 64 * 1024 * 1024;

    /// <summary>A worker's memory limit in bytes, not counting the imported libraries. Default 1 GiB.</summary>
    [Range(64L * 1024 * 1024, 1L << 40)]
    public long PythonMemoryBytesMax { get; set; } = 1L << 30;

    /// <summary>A worker is replaced after this many calls. Default 1,000.</summary>
    [Range(1, int.MaxValue)]
    public int PythonWorkerCallsMax { get; set; } = 1000;

    /// <summary>A worker is replaced when it reaches this age. Default 1 hour.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "7.00:00:00")]
    public TimeSpan PythonWorkerAgeMax { get; set; } = TimeSpan.FromHours(1);

    /// <summary>
    /// A worker is replaced when its resident memory, including libraries, exceeds this many bytes. Default 512 MiB.
    /// </summary>
    [Range(64L * 1024 * 1024, 1L << 40)]
    public long PythonWorkerResidentBytesMax { get; set; } = 512L << 20;

    /// <summary>The timeout for starting Python and importing the libraries. Default 1 min.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "00:10:00")]
    public TimeSpan PythonStartTimeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>The timeout for importing one algorithm file. Default 20 s.</summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "00:10:00")]
    public TimeSpan PythonImportTimeout { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>How often the algorithms folder is checked for changes. Default 1 s.</summary>
    [Range(typeof(TimeSpan), "00:00:00.05", "00:10:00")]
    public TimeSpan PythonWatchInterval { get; set; } = TimeSpan.FromSeconds(1);

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Python != PythonUse.Off && PythonFolder.Length > 0 && !File.Exists(Path.Combine(PythonFolder, "worker.py")))
            yield return new ValidationResult($"{PythonFolder} does not contain worker.py.", [nameof(PythonFolder)]);
        if (Python != PythonUse.Off && PythonAlgorithms.Length > 0 && !Directory.Exists(PythonAlgorithms))
            yield return new ValidationResult($"{PythonAlgorithms} is not a folder.", [nameof(PythonAlgorithms)]);
        if (PythonArrayBytesMax % 8 != 0)
            yield return new ValidationResult("It must be a multiple of 8.", [nameof(PythonArrayBytesMax)]);
    }

    /// <summary>Returns the folder that contains worker.py, or null if none is found.</summary>
    public string? FindFolder()
    {
        if (PythonFolder.Length > 0)
            return PythonFolder;
        for (var folder = AppContext.BaseDirectory; folder is not null; folder = Path.GetDirectoryName(folder))
            if (File.Exists(Path.Combine(folder, "python", "worker.py")))
                return Path.Combine(folder, "python");
        return null;
    }

    /// <summary>Returns the user's algorithm folder, or else the built-in one, given the folder of worker.py.</summary>
    public string AlgorithmsIn(string folder) =>
        PythonAlgorithms.Length > 0 ? PythonAlgorithms : Path.Combine(folder, "algorithms");
}
