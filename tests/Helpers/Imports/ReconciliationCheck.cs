using Pipeline.Features.Imports.Accounting;

namespace Pipeline.Helpers.Imports;

static class ReconciliationCheck
{
    public static Reconciliation Balanced(Reconciliation result)
    {
        var (inFile, counted, _, leftOut) = result;
        Assert.Equal(inFile.Rows, counted.Rows + leftOut.Sum(e => e.Rows));
        Assert.Equal(inFile.Objects, counted.Objects + leftOut.Sum(e => e.Objects));
        Assert.Equal(inFile.Hours, counted.Hours + leftOut.Sum(e => e.Hours), 1e-5);
        return result;
    }
}
