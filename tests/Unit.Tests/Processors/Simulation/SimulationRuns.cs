namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>Simulator tests use every core, so they run one at a time and not in parallel with other tests.</summary>
[CollectionDefinition(nameof(SimulationRuns), DisableParallelization = true)]
public sealed class SimulationRuns;
