package io.kagami.cli.interactive;

import io.kagami.cli.shell.ZshScript;
import java.io.PrintWriter;
import java.util.Locale;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kagami completion}: prints a script that completes commands and options in a system shell. */
@Command(
        name = "completion",
        mixinStandardHelpOptions = true,
        description = {"Print a completion script for bash or zsh.", "To load it: source <(kagami completion bash)"},
        footer = {"  kagami completion bash", "  kagami completion zsh"})
public final class CompletionCommand implements Runnable {
    private enum Dialect {
        BASH,
        ZSH;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Parameters(paramLabel = "SHELL", description = "One of: ${COMPLETION-CANDIDATES}.")
    private Dialect dialect;

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        CommandSpec root = spec.root();
        PrintWriter out = spec.commandLine().getOut();
        out.print(dialect == Dialect.BASH ? AutoComplete.bash(root.name(), root.commandLine()) : ZshScript.of(root));
        out.flush();
    }
}
