namespace Pipeline.Cli.Demo.Simulation;

/// <summary>
/// Identifies an independent stream of random numbers. Separate streams keep the parts of the simulation from affecting
/// each other. For example, the event rate doesn't change the schedules.
/// </summary>
enum RandomStream
{
    Project = 1,
    Habits,
    Annotator,
    Schedule,
    Work,
    Delivery,
    Incident,
    Labels,
    CustomEvents,
}

/// <summary>
/// The xoshiro256** generator (Blackman and Vigna, 2018), seeded by splitmix64. Unlike <see cref="Random"/>, it has the
/// same sequence in every .NET version. It is a struct, to avoid an allocation per user and day.
/// </summary>
struct SeededRandom
{
    ulong _a,
        _b,
        _c,
        _d;

    public static SeededRandom Create(int seed, RandomStream stream, int key = 0, int subkey = 0)
    {
        var state = Mix(Mix(Mix((ulong)(uint)seed) ^ ((ulong)stream << 56) ^ (uint)key) ^ (uint)subkey);
        return new SeededRandom
        {
            _a = Mix(state + 1),
            _b = Mix(state + 2),
            _c = Mix(state + 3),
            _d = Mix(state + 4),
        };
    }

    static ulong Mix(ulong value)
    {
        value += 0x9E3779B97F4A7C15;
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }

    public ulong Next()
    {
        var result = ulong.RotateLeft(_b * 5, 7) * 9;
        var shifted = _b << 17;
        _c ^= _a;
        _d ^= _b;
        _b ^= _c;
        _a ^= _d;
        _c ^= shifted;
        _d = ulong.RotateLeft(_d, 45);
        return result;
    }

    /// <summary>Returns a uniformly distributed value in [0, 1).</summary>
    public double NextDouble() => (Next() >> 11) * (1.0 / (1UL << 53));

    public bool NextBool(double probability) => NextDouble() < probability;

    public int NextInt(int count) => (int)Math.BigMul(Next(), (ulong)count, out _);

    public double Between(double low, double high) => low + ((high - low) * NextDouble());

    public double Exponential(double mean) => -mean * Math.Log(1 - NextDouble());

    /// <summary>Returns an approximately standard normal value within ±3.46, by summing four 16-bit values.</summary>
    public double Normal()
    {
        var bits = Next();
        var sum = (bits & 0xFFFF) + ((bits >> 16) & 0xFFFF) + ((bits >> 32) & 0xFFFF) + (bits >> 48);
        return ((sum / 65535.0) - 2) * 1.7320508075688772;
    }

    public double LogNormal(double median, double sigma) => median * Math.Exp(sigma * Normal());

    /// <summary>Returns a geometrically distributed count of at least 1, with the given mean.</summary>
    public int Geometric(double mean)
    {
        var count = 1;
        while (count < 20 * mean && NextBool(1 - (1 / mean)))
            count++;
        return count;
    }

    public T Pick<T>(T[] choices) => choices[NextInt(choices.Length)];
}
