using System.Runtime.CompilerServices;

namespace Pipeline.Numerics;

/// <summary>
/// Computes C = A·B for row-major matrices. Each element is accumulated with fused multiply-adds in a fixed order, so
/// the result is identical at every SIMD width. A 4 × 16 tile of C stays in registers, and a panel of B stays in the L1
/// cache (Goto and van de Geijn 2008). Elements that overflow become infinite, as in IEEE 754.
/// </summary>
static unsafe class MatrixProduct
{
    /// <param name="a">The left matrix, of size rows × inner.</param>
    /// <param name="b">The right matrix, of size inner × columns.</param>
    /// <param name="innerOfB">The number of rows in B, which must equal <paramref name="inner"/>.</param>
    /// <param name="nan"><see cref="NanPolicy.Omit"/> is invalid, because matrix elements can't be omitted.</param>
    /// <param name="c">Receives the product, of size rows × columns. It must not overlap the inputs.</param>
    public static KernelError Of(
        ReadOnlySpan<double> a,
        ReadOnlySpan<double> b,
        int rows,
        int inner,
        int innerOfB,
        int columns,
        NanPolicy nan,
        Span<double> c,
        CancellationToken cancel
    )
    {
        if (inner != innerOfB)
            return new(KernelFault.MismatchedMatrices, inner, innerOfB);
        if (nan == NanPolicy.Omit)
            return KernelError.Bad("nan");
        if (rows <= 0 || inner <= 0 || columns <= 0)
            return KernelError.Empty;
        ArgumentOutOfRangeException.ThrowIfNotEqual(a.Length, checked(rows * inner));
        ArgumentOutOfRangeException.ThrowIfNotEqual(b.Length, checked(inner * columns));
        ArgumentOutOfRangeException.ThrowIfNotEqual(c.Length, checked(rows * columns));
        if (nan == NanPolicy.Raise && Kept.Of(a, nan) is { Error.Fault: not KernelFault.None } left)
            return left.Error;
        if (nan == NanPolicy.Raise && Kept.Of(b, nan) is { Error.Fault: not KernelFault.None } right)
            return right.Error;
        c.Clear();
        fixed (
            double* pa = a,
                pb = b,
                pc = c
        )
        {
            var operands = new Operands(pa, pb, pc, rows, inner, columns);
            var strips = (rows + StripRows - 1) / StripRows;
            var workSize = (long)rows * inner * columns / 4;
            switch (Simd.Width)
            {
                case 512:
                    Segments.Run(new StripWork<Lanes512>(operands, cancel), strips, workSize);
                    break;
                case 256:
                    Segments.Run(new StripWork<Lanes256>(operands, cancel), strips, workSize);
                    break;
                default:
                    Segments.Run(new StripWork<LanesScalar>(operands, cancel), strips, workSize);
                    break;
            }
        }
        cancel.ThrowIfCancellationRequested();
        return KernelError.None;
    }

    const int StripRows = 64,
        PanelDepth = 256,
        PanelWidth = 2 * Lanes.Count;

    readonly struct Operands(double* a, double* b, double* c, int rows, int inner, int columns)
    {
        public double* A => a;

        public double* B => b;

        public double* C => c;

        public int Rows => rows;

        public int Inner => inner;

        public int Columns => columns;
    }

    /// <summary>Computes one strip of rows of C, independently of the other strips.</summary>
    readonly struct StripWork<T>(Operands m, CancellationToken cancellationToken) : ISegmentWork
        where T : struct, ILanes<T>
    {
        [SkipLocalsInit]
        public void Do(int strip)
        {
            var panel = stackalloc double[PanelDepth * PanelWidth];
            int first = strip * StripRows,
                end = Math.Min(m.Rows, first + StripRows);
            for (var k = 0; k < m.Inner && !cancellationToken.IsCancellationRequested; k += PanelDepth)
            {
                var depth = Math.Min(PanelDepth, m.Inner - k);
                for (var column = 0; column < m.Columns; column += PanelWidth)
                {
                    PackPanel(
                        m.B + ((long)k * m.Columns) + column,
                        depth,
                        Math.Min(PanelWidth, m.Columns - column),
                        panel
                    );
                    for (var row = first; row < end; row += 4)
                        MultiplyTile(row, Math.Min(4, end - row), k, depth, column, panel);
                }
            }
        }

        /// <summary>Copies up to 16 columns of B into a contiguous row-major panel, padded with zeros.</summary>
        void PackPanel(double* b, int depth, int width, double* panel)
        {
            for (var k = 0; k < depth; k++)
            {
                var panelRow = new Span<double>(panel + (k * PanelWidth), PanelWidth);
                new ReadOnlySpan<double>(b + ((long)k * m.Columns), width).CopyTo(panelRow);
                panelRow[width..].Clear();
            }
        }

        void MultiplyTile(int row, int rows, int k, int depth, int column, double* panel)
        {
            var a = m.A + ((long)row * m.Inner) + k;
            var c = m.C + ((long)row * m.Columns) + column;
            var width = m.Columns - column;
            if (rows == 4 && width >= PanelWidth)
            {
                Multiply(a, m.Inner, depth, panel, c, m.Columns);
                return;
            }
            // At the edges, compute in a full-size temporary tile and copy back. Missing rows repeat the last row.
            var cells = stackalloc double[4 * PanelWidth];
            var values = stackalloc double[4 * PanelDepth];
            for (var i = 0; i < 4; i++)
            {
                var sourceRow = Math.Min(i, rows - 1);
                new ReadOnlySpan<double>(a + ((long)sourceRow * m.Inner), depth).CopyTo(
                    new Span<double>(values + (i * PanelDepth), depth)
                );
                new ReadOnlySpan<double>(c + ((long)sourceRow * m.Columns), Math.Min(PanelWidth, width)).CopyTo(
                    new Span<double>(cells + (i * PanelWidth), PanelWidth)
                );
            }
            Multiply(values, PanelDepth, depth, panel, cells, PanelWidth);
            for (var i = 0; i < rows; i++)
                new ReadOnlySpan<double>(cells + (i * PanelWidth), Math.Min(PanelWidth, width)).CopyTo(
                    new Span<double>(c + ((long)i * m.Columns), Math.Min(PanelWidth, width))
                );
        }

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        static void Multiply(double* a, long strideA, int depth, double* panel, double* c, long strideC)
        {
            T c00 = T.Load(c),
                c01 = T.Load(c + Lanes.Count);
            T c10 = T.Load(c + strideC),
                c11 = T.Load(c + strideC + Lanes.Count);
            T c20 = T.Load(c + (2 * strideC)),
                c21 = T.Load(c + (2 * strideC) + Lanes.Count);
            T c30 = T.Load(c + (3 * strideC)),
                c31 = T.Load(c + (3 * strideC) + Lanes.Count);
            double* a1 = a + strideA,
                a2 = a1 + strideA,
                a3 = a2 + strideA;
            for (var k = 0; k < depth; k++)
            {
                T b0 = T.Load(panel + (k * PanelWidth)),
                    b1 = T.Load(panel + (k * PanelWidth) + Lanes.Count);
                var value = T.All(a[k]);
                c00 = T.Fma(value, b0, c00);
                c01 = T.Fma(value, b1, c01);
                value = T.All(a1[k]);
                c10 = T.Fma(value, b0, c10);
                c11 = T.Fma(value, b1, c11);
                value = T.All(a2[k]);
                c20 = T.Fma(value, b0, c20);
                c21 = T.Fma(value, b1, c21);
                value = T.All(a3[k]);
                c30 = T.Fma(value, b0, c30);
                c31 = T.Fma(value, b1, c31);
            }
            c00.Store(c);
            c01.Store(c + Lanes.Count);
            c10.Store(c + strideC);
            c11.Store(c + strideC + Lanes.Count);
            c20.Store(c + (2 * strideC));
            c21.Store(c + (2 * strideC) + Lanes.Count);
            c30.Store(c + (3 * strideC));
            c31.Store(c + (3 * strideC) + Lanes.Count);
        }
    }
}
