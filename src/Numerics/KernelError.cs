namespace Pipeline.Numerics;

/// <summary>The reason that a kernel couldn't compute a result.</summary>
enum KernelFault
{
    None,
    Empty,
    TooFewValues,
    RaggedColumns,
    MismatchedMatrices,
    NotFinite,
    Overflow,
    RankDeficient,
    BadParameter,
}

/// <summary>
/// An error code and two code-specific numbers. The message is formatted on demand, so returning an error doesn't
/// allocate.
/// </summary>
/// <param name="Parameter">The name of the invalid parameter, or null.</param>
readonly record struct KernelError(KernelFault Fault, long Needed = 0, long Got = 0, string? Parameter = null)
{
    public static KernelError None => default;

    public static KernelError Empty => new(KernelFault.Empty);

    public static KernelError Overflow => new(KernelFault.Overflow);

    public static KernelError TooFew(long needed, long got) =>
        got == 0 ? Empty : new(KernelFault.TooFewValues, needed, got);

    public static KernelError NotFinite(long index) => new(KernelFault.NotFinite, 0, index);

    public static KernelError Bad(string parameter) => new(KernelFault.BadParameter, 0, 0, parameter);

    public string Message =>
        Fault switch
        {
            KernelFault.None => "",
            KernelFault.Empty => "there are no values",
            KernelFault.TooFewValues => $"{Needed} values are needed, there are {Got}",
            KernelFault.RaggedColumns => $"the columns differ in length: {Needed} and {Got} values",
            KernelFault.MismatchedMatrices =>
                $"the matrices can't be multiplied: the left has {Needed} columns, but the right has {Got} rows",
            KernelFault.NotFinite => $"the value at index {Got} is not a finite number",
            KernelFault.Overflow => "the result is too large for a 64-bit float",
            KernelFault.RankDeficient => $"column {Got} is a linear combination of the columns before it",
            _ => $"parameter {Parameter} is out of range",
        };
}

/// <summary>
/// A result or an error. For <see cref="KernelFault.Overflow"/>, the value is the infinity that IEEE 754 would give.
/// </summary>
readonly record struct Outcome<T>(T Value, KernelError Error)
{
    public bool Failed => Error.Fault != KernelFault.None;

    public static implicit operator Outcome<T>(T value) => new(value, KernelError.None);

    public static implicit operator Outcome<T>(KernelError error) => new(default!, error);
}
