using System.Reflection;

namespace Pipeline.Features.People.Calendar;

/// <summary>Passes the team's zone to handlers that have the parameter <c>tz</c>, if a request omits it.</summary>
static class DefaultZoneFilter
{
    const string Parameter = "tz";

    public static RouteGroupBuilder UseTeamZone(this RouteGroupBuilder api) =>
        api.AddEndpointFilterFactory(
            (factory, next) =>
            {
                if (FindSetter(factory.MethodInfo) is not { } setZone)
                    return next;
                var zones = factory.ApplicationServices.GetRequiredService<TeamZones>();
                return async call =>
                {
                    var http = call.HttpContext;
                    if (!http.Request.Query.ContainsKey(Parameter))
                        setZone(call.Arguments, await zones.FindAsync(http.Tenant(), http.RequestAborted));
                    return await next(call);
                };
            }
        );

    static Action<IList<object?>, string?>? FindSetter(MethodInfo handler)
    {
        foreach (var parameter in handler.GetParameters())
        {
            if (parameter.Name == Parameter)
                return (arguments, zone) => arguments[parameter.Position] = zone;
            if (!parameter.IsDefined(typeof(AsParametersAttribute)))
                continue;
            foreach (var property in parameter.ParameterType.GetProperties())
                if (property.GetCustomAttribute<FromQueryAttribute>()?.Name == Parameter)
                    return (arguments, zone) => property.SetValue(arguments[parameter.Position], zone);
        }
        return null;
    }
}
