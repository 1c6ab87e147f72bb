namespace Pipeline.Sinks.Postgres;

/// <summary>Builds a WHERE clause. Values are passed as parameters, never as SQL text.</summary>
sealed class WhereClause(NpgsqlParameterCollection parameters)
{
    string _text = "";

    public void And(string condition) => _text += (_text.Length == 0 ? " WHERE " : " AND ") + condition;

    /// <summary>Adds a comparison with the value, unless the value is null.</summary>
    public void Compare(string columnAndOperator, object? value)
    {
        if (value is not null)
            And($"{columnAndOperator} {Bind(value)}");
    }

    /// <returns>The parameter's placeholder, such as <c>$1</c>.</returns>
    public string Bind(object value)
    {
        parameters.Add(new NpgsqlParameter { Value = value });
        return $"${parameters.Count}";
    }

    public override string ToString() => _text;
}
