using Npgsql;

namespace Pipeline.Sinks.Postgres;

/// <summary>Builds a WHERE clause. Values are passed as parameters, never as SQL text.</summary>
sealed class Conditions(NpgsqlParameterCollection values)
{
    string _text = "";

    public void And(string condition) => _text += (_text.Length == 0 ? " WHERE " : " AND ") + condition;

    /// <summary>Adds a comparison with the value, unless the value is null.</summary>
    public void Compare(string left, object? value)
    {
        if (value is not null)
            And($"{left} {Bind(value)}");
    }

    /// <returns>The parameter's placeholder, such as <c>$1</c>.</returns>
    public string Bind(object value)
    {
        values.Add(new NpgsqlParameter { Value = value });
        return $"${values.Count}";
    }

    public override string ToString() => _text;
}
