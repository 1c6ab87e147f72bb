using Microsoft.Extensions.Time.Testing;
using Pipeline.Analysis;
using Pipeline.FailingProcessor;
using Pipeline.Hosting;
using Pipeline.Processors;

if (args is ["--python", var folder, var algorithms, var use])
    return await PythonHost.RunAsync(folder, algorithms, use);

// The processors' host, with failpoints that tests can arm. Optionally, it has an additional consumer whose records
// specify how they fail.
ArmedRecords.Arm();
var host = ProcessorsHost.Program("failing-processor");
return await (
    host with
    {
        Add = builder =>
        {
            builder.Services.AddSingleton<Failpoints, ArmedFailpoints>();
            host.Add(builder);
            if (Environment.GetEnvironmentVariable("PIPELINE_FAILING") is not null)
                builder.Services.AddFailingProcessor();
            if (Environment.GetEnvironmentVariable("PIPELINE_STOPPED_ANALYSIS_CLOCK") is not null)
                builder.Services.AddSingleton(p =>
                    ActivatorUtilities.CreateInstance<AlgorithmRunner>(p, new FakeTimeProvider())
                );
        },
    }
).RunAsync(args);
