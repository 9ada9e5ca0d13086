package io.kagami.cli.interactive;

import io.kagami.cli.connection.ShellConnection;
import io.kagami.cli.file.FileReason;
import io.kagami.cli.shell.CommandHistory;
import io.kagami.cli.shell.Completions;
import io.kagami.cli.shell.NameCache;
import io.kagami.cli.shell.Prompt;
import io.kagami.cli.shell.Words;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TerminalText;
import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.blocking.Groups;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;

/** {@code kagami shell} on a terminal. */
final class InteractiveShell {
    private static final Duration COMPLETION_WAIT = Duration.ofSeconds(2);

    private final Screen screen;
    private final ShellConnection connection;
    private final ShellInterpreter interpreter;

    InteractiveShell(Screen screen, ShellConnection connection, ShellInterpreter interpreter) {
        this.screen = screen;
        this.connection = connection;
        this.interpreter = interpreter;
    }

    int run(CommandSpec root) {
        Set<String> commands = ShellInterpreter.commands(root);
        NameCache names = new NameCache(this::names, COMPLETION_WAIT);
        Completions completions = new Completions(root, commands, names::get, System.getenv("HOME"));
        try (Prompt prompt = new Prompt(history(commands), completions, interpreter::cancel)) {
            interpreter.promptWith(prompt);
            interpreter.run(this::greet);
            for (List<Words> lines = prompt.read();
                    lines != null;
                    lines = interpreter.exited() ? null : prompt.read()) {
                names.clear();
                execute(lines);
            }
            return ExitCode.DONE;
        } catch (IOException e) {
            throw new Refused(
                    "Cannot use the terminal: " + FileReason.of(e) + ". Pipe the commands into 'kagami shell' instead.",
                    e);
        }
    }

    /** Like a script, pasted lines stop at the first failure. */
    private void execute(List<Words> lines) {
        for (int i = 0; i < lines.size() && !interpreter.exited(); i++) {
            if (interpreter.execute(lines.get(i)) != ExitCode.DONE) {
                long skipped = lines.stream()
                        .skip(i + 1L)
                        .filter(line -> !line.command().isEmpty())
                        .count();
                if (skipped > 0) {
                    screen.err().println("Skipped " + Numbers.of(skipped, "pasted command") + ".");
                }
                return;
            }
        }
    }

    private CommandHistory history(Set<String> commands) {
        String file = System.getProperty("kagami.history", "");
        if (file.isEmpty()) {
            screen.err()
                    .println(
                            "History is not saved: you have no home directory of your own. Set KAGAMI_HISTORY to a file, or to off.");
        }
        return new CommandHistory(
                file.isEmpty() || file.equals("off") ? null : Path.of(file),
                commands,
                failure -> screen.err()
                        .println(TerminalText.escape("History is not saved: " + file + ": " + FileReason.of(failure)
                                + ". Set KAGAMI_HISTORY to another file, or to off.")));
    }

    /** The metadata also tells the client the other brokers, for when a bootstrap server fails. */
    private int greet(Screen own) {
        try (Wire wire = connection.wire(Duration.ZERO)) {
            int brokers = wire.metadata(List.of()).nodes().size();
            own.err()
                    .println("Connected to " + wire.address() + " (" + Numbers.of(brokers, "broker")
                            + "). Type help, or exit.");
            return ExitCode.DONE;
        } catch (Refused e) {
            own.err().println("Warning: " + TerminalText.escape(e.getMessage()));
            own.err().println("Every command tries to connect again. Type help, or exit.");
            return ExitCode.FAILED;
        }
    }

    private List<String> names(Completions.Resource resource) {
        try (Wire wire = connection.wire(Duration.ZERO)) {
            return switch (resource) {
                case MIRRORS -> mirrors(wire);
                case TOPICS ->
                    wire.metadata(null).topics().values().stream()
                            .filter(topic -> !topic.internal())
                            .map(ClusterMetadata.Topic::name)
                            .toList();
                case GROUPS ->
                    new Groups(wire).list().stream().map(Groups.Listed::group).toList();
            };
        }
    }

    private static List<String> mirrors(Wire wire) {
        return wire.listMirrors().stream().map(MirrorListing::mirror).toList();
    }
}
