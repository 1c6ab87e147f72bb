namespace Pipeline.Features.People.Team;

/// <summary>Lets another feature reject a merge of two people, or its undo.</summary>
interface IMergeGuard : IEndpointFilter;
