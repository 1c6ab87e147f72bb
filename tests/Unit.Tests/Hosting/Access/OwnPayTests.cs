using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Pipeline.Hosting.Access;

namespace Pipeline.Unit.Tests.Hosting.Access;

public sealed class OwnPayTests
{
    [Theory]
    [InlineData(false, null)]
    [InlineData(true, "pay_hidden")]
    public async Task An_annotator_reads_their_pay_unless_the_key_hides_it(bool hidesPay, string? code)
    {
        var caller = new Caller("annotator", Scope.Figures, "t", "anna") { HidesPay = hidesPay };
        var http = new DefaultHttpContext { User = CallerIdentity.CreatePrincipal(caller) };
        var metadata = new EndpointMetadataCollection(
            new CallNeeds(Scope.Figures),
            new FiltersByCaller("user_id"),
            new ShowsOwnPay()
        );
        http.SetEndpoint(new RouteEndpoint(_ => Task.CompletedTask, RoutePatternFactory.Parse("/"), 0, metadata, null));
        var context = new AuthorizationHandlerContext([new EndpointAccess()], http.User, http);

        await new EndpointAccess().HandleAsync(context);

        Assert.Equal((!hidesPay, code), (context.HasSucceeded, http.Features.Get<AccessRefusal>()?.Code));
    }
}
