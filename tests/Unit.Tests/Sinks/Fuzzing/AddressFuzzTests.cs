using System.ComponentModel.DataAnnotations;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Unit.Tests.Sinks.Fuzzing;

public sealed class AddressFuzzTests
{
    /// <summary>No connection is opened. The test only checks that validation and parsing agree.</summary>
    [Fact]
    public Task Any_PostgreSQL_connection_string_is_parsed_or_fails_validation() =>
        Fuzz.TextAsync(
            [
                .. new[]
                {
                    "u:p%40ss@localhost:5432/db?sslmode=verify-full&connect_timeout=10&application_name=a",
                    "u@a.example:1,[::1]:2/db?target_session_attrs=any&load_balance_hosts=random",
                    "/db?host=%2Frun%2Fpostgresql&port=5433&options=-c%20geqo%3Doff",
                }.Select(address => "postgres://" + address),
                "Host=localhost;Port=5432;Username=u;Password='a;b';Database=db;Maximum Pool Size=5;SSL Mode=Require",
            ],
            text =>
            {
                var options = new PostgresOptions { ConnectionString = text };
                var errors = options.Validate(new ValidationContext(options)).ToList();
                Assert.All(errors, r => Assert.NotEmpty(r.ErrorMessage!));
                if (errors.Count > 0)
                    return false;
                Assert.NotEmpty(options.Build("tests").Host!);
                return true;
            },
            inputs: 200
        );

    [Fact]
    public void An_unknown_keyword_without_a_value_fails_validation()
    {
        var options = new PostgresOptions { ConnectionString = "Host=localhost;t=" };
        Assert.Single(options.Validate(new ValidationContext(options)));
    }
}
