package io.kagami.cli;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.platform.Platform;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Path;

/** Gives the simulation the CLI without its call of {@code System.exit}. */
public final class CliAccess {
    private CliAccess() {}

    /** Returns the exit code. */
    public static int run(Writer out, Writer err, String... arguments) {
        var line = Shell.commandLine(
                Screen.plain(new PrintWriter(out), new PrintWriter(err)), Clusters.overNetty(), arguments);
        if (arguments[0].equals("salvage")) {
            // Its files are those of the simulated machine.
            line.registerConverter(Path.class, Platform.current()::path);
        }
        return line.execute(arguments);
    }
}
