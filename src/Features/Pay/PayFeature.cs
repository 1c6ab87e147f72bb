using Pipeline.Features.Pay.Rates;
using Pipeline.Features.Pay.Statements;
using Pipeline.Features.People.Team;
using Pipeline.Operations.Replays.Repairs;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features.Pay;

/// <summary>Rates, monthly statements and closed months. See docs/team/pay.md.</summary>
static class PayFeature
{
    public static IDataStep[] Steps => [new PayErasure(), new PayRestore(), new ClosedMonths()];

    sealed class ClosedMonths : IClosedMonths
    {
        public string Table => "control.pay_months";
    }

    public static void AddPay(this IServiceCollection services)
    {
        services.AddOnQueryPool<PayDatabase>().AddSingleton<StatementReader>();
        services.AddSingleton<IMergeGuard, MergeFilter>();
    }

    public static void MapPay(this FeatureRoutes routes)
    {
        if (!routes.ServesLeads)
            return;
        var pay = routes.Audited.MapGroup("pay").Needs(Scope.Pay);
        RateEndpoints.Map(pay);
        RateChangeEndpoints.Map(pay);
        StatementEndpoints.Map(pay);
        ClosingEndpoints.Map(pay);
        EarlierMonthsEndpoint.Map(pay);
    }
}
