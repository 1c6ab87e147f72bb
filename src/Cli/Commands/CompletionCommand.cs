namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline completion</c>: prints a tab completion script for bash or zsh.</summary>
static class CompletionCommand
{
    static readonly Argument<string> Shell = new("SHELL") { Description = "bash or zsh" };

    const string Bash = """
        _pipeline() {
            local words
            mapfile -t words < <(pipeline "[suggest:$COMP_POINT]" "$COMP_LINE" 2>/dev/null)
            mapfile -t COMPREPLY < <(compgen -W "${words[*]}" -- "${COMP_WORDS[COMP_CWORD]}")
        }
        complete -o default -F _pipeline pipeline
        """;

    const string Zsh = """
        #compdef pipeline
        _pipeline() {
            local -a words
            words=("${(@f)$(pipeline "[suggest:$CURSOR]" "$BUFFER" 2>/dev/null)}")
            compadd -a words
            _files
        }
        compdef _pipeline pipeline
        """;

    public static Command Create()
    {
        Shell.AcceptOnlyFromAmong("bash", "zsh");
        var completion = new Command(
            "completion",
            "Prints a tab completion script for a shell. Example: source <(pipeline completion bash)"
        )
        {
            Arguments = { Shell },
        };
        completion.SetAction(parsed => Console.WriteLine(parsed.GetValue(Shell) == "bash" ? Bash : Zsh));
        return completion;
    }
}
