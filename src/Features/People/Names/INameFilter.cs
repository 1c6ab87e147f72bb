namespace Pipeline.Features.People.Names;

/// <summary>Applies the host's privacy settings to names before they are stored.</summary>
interface INameFilter
{
    /// <summary>Leaves out the names of people if pseudonyms are on.</summary>
    List<NamedId> Filter(IEnumerable<NamedId> names);
}
