package io.kagami.cli;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.view.Screen;
import java.io.PrintWriter;
import java.io.Writer;

/** Gives the simulation the CLI without its call of {@code System.exit}. */
public final class CliAccess {
    private CliAccess() {}

    /** Returns the exit code. */
    public static int run(Writer out, Writer err, String... arguments) {
        return Shell.commandLine(
                        Screen.plain(new PrintWriter(out), new PrintWriter(err)), Clusters.overNetty(), arguments)
                .execute(arguments);
    }
}
