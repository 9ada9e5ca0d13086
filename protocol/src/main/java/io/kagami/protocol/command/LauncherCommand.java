package io.kagami.protocol.command;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A command that the launcher passes to the broker's classes. The CLI only shows its help, and refuses to run it. */
public abstract class LauncherCommand implements Runnable {
    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(
                spec.commandLine(),
                refusal(spec.qualifiedName()
                        .substring(spec.root().name().length())
                        .strip()));
    }

    /** @param words the command's name after {@code kagami} */
    String refusal(String words) {
        return "Run this command with the launcher: bin/kagami " + words + " ... ('" + words.split(" ", 2)[0]
                + "' must be the first argument)";
    }
}
