using Pipeline.Features.Pay.Pricing;
using Pipeline.Features.People.Team;

namespace Pipeline.Features.Pay;

/// <summary>Guards merging and its undo, which change what people are paid and whose statement they see.</summary>
sealed class MergeFilter(PayDatabase database) : IMergeGuard
{
    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var http = context.HttpContext;
        var terms = await database.ReadTermsAsync(http.Tenant(), http.RequestAborted);
        if (terms.Currency is not null && !http.Caller().Scopes.HasFlag(Scope.Pay))
            return new Problem(403, "scope_missing", "This team stores rates, so merges also need the scope pay.");
        return terms is { IsErasing: true, Closed: not [] } ? PayTerms.ErasurePending : await next(context);
    }
}
