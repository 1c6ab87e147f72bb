using Pipeline.Features.Pay.Rates;
using Pipeline.Features.Pay.Statements;

namespace Pipeline.Features.Pay;

/// <summary>Stored rates and monthly statements. docs/team.md has the definitions.</summary>
static class PayApi
{
    public static IServiceCollection AddPay(this IServiceCollection services) =>
        services.AddOnQueryPool<PayDatabase>().AddSingleton<StatementReader>();

    /// <param name="audited">A group that records changes in the audit log.</param>
    public static void MapPay(this IEndpointRouteBuilder audited)
    {
        var pay = audited.MapGroup("pay").Needs(Scope.Pay);
        RateEndpoints.Map(pay);
        RateChangeEndpoints.Map(pay);
        StatementEndpoints.Map(pay);
        ClosingEndpoints.Map(pay);
    }
}
