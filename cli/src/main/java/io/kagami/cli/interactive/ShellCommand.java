package io.kagami.cli.interactive;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.cli.connection.ShellConnection;
import io.kagami.cli.view.Screen;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code kagami shell}: runs commands from the terminal or from standard input over one connection. */
@Command(
        name = "shell",
        mixinStandardHelpOptions = true,
        description = {
            "Run commands over one connection, with history and completion.",
            "If standard input is not a terminal, it is read as a script: one command per line, up to the first command that fails."
        },
        footer = {"  kagami shell", "  kagami shell --bootstrap-server dr1:9093 --command-config admin.properties"})
public final class ShellCommand implements Callable<Integer> {
    @Mixin
    private ConnectionOptions connection;

    private final Screen screen;
    private final Clusters clusters;
    private final CommandLineFactory commandLines;

    public ShellCommand(Screen screen, Clusters clusters, CommandLineFactory commandLines) {
        this.screen = screen;
        this.clusters = clusters;
        this.commandLines = commandLines;
    }

    @Override
    public Integer call() {
        try (ShellConnection shared = connection.share(clusters)) {
            ShellInterpreter interpreter = new ShellInterpreter(screen, shared, commandLines);
            return Boolean.getBoolean("kagami.interactive")
                    ? new InteractiveShell(screen, shared, interpreter)
                            .run(commandLines.create(screen, shared).getCommandSpec())
                    : interpreter.runScript(
                            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)));
        }
    }
}
