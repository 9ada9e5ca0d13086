package io.kagami.cli.interactive;

import io.kagami.cli.connection.ShellConnection;
import io.kagami.cli.file.FileReason;
import io.kagami.cli.shell.Foreground;
import io.kagami.cli.shell.Script;
import io.kagami.cli.shell.Words;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Keyboard;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.client.blocking.Refused;
import java.io.BufferedReader;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import picocli.CommandLine.Model.CommandSpec;

/** Executes the lines of {@code kagami shell}. */
public final class ShellInterpreter {
    private static final Duration CANCEL_GRACE = Duration.ofSeconds(5);
    private static final Set<String> EXIT = Set.of("exit", "quit");
    private static final Map<String, String> UNAVAILABLE = Map.of(
            "server",
            "a broker needs a process of its own",
            "bucket",
            "it works on a bucket, and on the files of a new node",
            "storage",
            "it scrubs or exports logs, or works on the files of a stopped broker",
            "move",
            "it runs a node of its own",
            "demo",
            "it starts brokers of its own",
            "completion",
            "its script is for bash or zsh",
            "shell",
            "it is already running");
    /** The options that make a command change the cluster. */
    private static final Set<String> CHANGES = Set.of(
            "--create",
            "--start",
            "--pause",
            "--resume",
            "--stop",
            "--recover",
            "--delete",
            "--alter",
            "--acknowledge",
            "--add",
            "--remove",
            "--yes");

    /** The subcommands that change the cluster. */
    private static final Set<String> CHANGING_SUBCOMMANDS = Set.of(
            "alter",
            "add",
            "remove",
            "elect",
            "reset-offsets",
            "forward",
            "create",
            "apply",
            "start",
            "pause",
            "resume",
            "drain",
            "failover",
            "recover",
            "restore",
            "push",
            "handover",
            "delete");

    private final Screen screen;
    private final ShellConnection connection;
    private final CommandLineFactory commandLines;
    private final Foreground foreground;
    private Keyboard keyboard;
    private boolean exited;

    ShellInterpreter(Screen screen, ShellConnection connection, CommandLineFactory commandLines) {
        this.screen = screen;
        this.connection = connection;
        this.commandLines = commandLines;
        this.foreground = new Foreground(screen, CANCEL_GRACE);
    }

    /** The words that can start a line. */
    public static Set<String> commands(CommandSpec root) {
        Set<String> commands = new TreeSet<>(root.subcommands().keySet());
        commands.removeAll(UNAVAILABLE.keySet());
        commands.addAll(EXIT);
        return commands;
    }

    /** Stops at the first command that fails, and returns its exit code: a later step of a failover must not run after a failed one. */
    int runScript(BufferedReader input) {
        Script script = new Script(input);
        try {
            for (Words line = script.next(); line != null; line = exited ? null : script.next()) {
                int code = execute(line);
                if (code != ExitCode.DONE) {
                    screen.err()
                            .println("kagami shell: stopped at line " + script.lineNumber()
                                    + ", which failed with exit code " + code + ".");
                    return code;
                }
            }
            return ExitCode.DONE;
        } catch (UncheckedIOException e) {
            throw new Refused("Cannot read commands from standard input: " + FileReason.of(e.getCause()), e);
        }
    }

    /** Returns the exit code. A cancelled command never counts as a success. */
    int execute(Words line) {
        List<String> arguments = line.arguments(System.getenv("HOME"));
        if (arguments.isEmpty()) {
            return ExitCode.DONE;
        }
        String error = usageError(line, arguments);
        if (error != null) {
            screen.printError("kagami shell: " + error);
            return ExitCode.WRONG_USAGE;
        }
        if (EXIT.contains(arguments.get(0))) {
            exited = true;
            return ExitCode.DONE;
        }
        // Commands keep their options and results in fields, so every line gets new ones.
        String[] words = arguments.toArray(String[]::new);
        Foreground.Result result = run(own -> commandLines
                .create(own.with(keyboard), connection, words)
                .setExpandAtFiles(false)
                .execute(words));
        if (arguments.equals(List.of("help"))) {
            screen.out()
                    .println(
                            "Leave out 'kagami' here. Tab completes, Ctrl-C cancels, and exit or Ctrl-D ends the shell.");
        }
        if (result.cancelled() && result.exitCode() != ExitCode.DONE) {
            screen.err().println(cancellation(arguments, result.abandoned()));
        }
        return result.cancelled() ? ExitCode.FAILED : result.exitCode();
    }

    /** Runs a task that {@link #cancel} can interrupt. */
    Foreground.Result run(ToIntFunction<Screen> task) {
        // A lookup for completion may have been abandoned, too.
        connection.dropAbandonedRequests();
        Foreground.Result result = foreground.run(task);
        connection.dropAbandonedRequests();
        screen.out().flush();
        screen.err().flush();
        return result;
    }

    /** Lets commands ask for confirmation. Those of a script never do. */
    void promptWith(Keyboard terminal) {
        keyboard = terminal;
    }

    /** Any thread may call it. */
    void cancel() {
        foreground.cancel();
    }

    boolean exited() {
        return exited;
    }

    private static String usageError(Words line, List<String> arguments) {
        String command = arguments.get(0);
        if (line.ending() != Words.Ending.COMPLETE) {
            return line.ending() == Words.Ending.OPEN_QUOTE
                    ? "A quote is not closed. Close it on the same line."
                    : "The input ends with a backslash. Remove it or add the rest of the command.";
        }
        if (line.hasOperator()) {
            return "Pipes, redirections and command lists are not supported. Quote the character, or run the command outside the shell.";
        }
        if (UNAVAILABLE.containsKey(command)) {
            return "'" + command + "' is not available in the shell because " + UNAVAILABLE.get(command)
                    + ". Run 'kagami " + command + "' outside the shell.";
        }
        return EXIT.contains(command) && arguments.size() > 1 ? "'" + command + "' takes no arguments." : null;
    }

    private static String cancellation(List<String> arguments, boolean abandoned) {
        String text = abandoned
                ? "The command has not stopped yet. Its output is discarded, and it ends with the shell at the latest."
                : "Cancelled.";
        String action = arguments.size() > 1 ? arguments.get(1) : "";
        boolean changes =
                CHANGING_SUBCOMMANDS.contains(action) || arguments.stream().anyMatch(CHANGES::contains);
        if (arguments.contains("--dry-run") || !changes) {
            return text;
        }
        if (action.equals("handover")) {
            return text + " The broker may continue the handover. To cancel it, run mirrors pause.";
        }
        return text
                + (arguments.contains("--drain") || action.equals("drain")
                        ? " The broker may continue the drain and fail over. To prevent that, run mirrors pause."
                        : " The broker may still apply the change. Check the result before you continue.");
    }
}
