package io.kagami.cli;

import io.kagami.cli.admin.AdminCommands;
import io.kagami.cli.bucket.BucketCommand;
import io.kagami.cli.bucket.TakeOverCommand;
import io.kagami.cli.connection.Clusters;
import io.kagami.cli.demo.DemoCommand;
import io.kagami.cli.demo.DemoFailed;
import io.kagami.cli.interactive.CompletionCommand;
import io.kagami.cli.interactive.ShellCommand;
import io.kagami.cli.ledger.LedgerCommand;
import io.kagami.cli.mirrors.MirrorsCommand;
import io.kagami.cli.move.MoveCommand;
import io.kagami.cli.salvage.SalvageCommand;
import io.kagami.cli.salvage.SalvageProduceCommand;
import io.kagami.cli.storage.StorageCommand;
import io.kagami.cli.storage.StorageExportCommand;
import io.kagami.cli.storage.StorageScrubCommand;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.ExitHint;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.command.ServerOptions;
import io.kagami.protocol.config.InvalidConfig;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The root command, {@code kagami}. Registers the subcommands and maps their failures to exit codes. */
@Command(
        name = "kagami",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND",
        description = "A standalone Kafka-wire-compatible mirroring broker.",
        footer = {
            "  kagami demo --once",
            "  kagami server conf/kagami.properties",
            "  kagami mirrors create prod --source kafka1:9092",
            "  kagami help mirrors",
            "",
            "Exit codes: 0 success, 1 failure (details on stderr), 2 usage error."
        })
public final class Shell implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() {
        spec.commandLine().usage(spec.commandLine().getErr());
        return ExitCode.WRONG_USAGE;
    }

    /** Entry of bin/kagami for everything but the server itself. */
    public static void main(String[] args) {
        Transports.setMachineId();
        Screen screen = Screen.ofProcess();
        ExitHint.install();
        Clusters clusters = Clusters.overNetty();
        int code = commandLine(screen, clusters.withEnvironment(System.getenv()), args)
                .execute(args);
        screen.out().flush();
        screen.err().flush();
        clusters.shutDown();
        System.exit(code);
    }

    /** @param arguments those that will be executed; without any, the model has every command */
    public static CommandLine commandLine(Screen screen, Clusters clusters, String... arguments) {
        CommandLine line = new CommandLine(new Shell())
                .addSubcommand(new ServerOptions())
                .addSubcommand(MirrorsCommand.commandLine(screen, clusters, List.of(arguments)));
        if (!hasChosenCommand(line, arguments)) {
            line.addSubcommand(new MoveCommand(screen));
        }
        if (!hasChosenCommand(line, arguments)) {
            AdminCommands.commandLines(screen, clusters, List.of(arguments)).forEach(line::addSubcommand);
        }
        if (!hasChosenCommand(line, arguments)) {
            addOtherCommands(line, screen, clusters);
        }
        provideVersion(line);
        HelpLayout.apply(line);
        line.setOut(screen.out());
        line.setErr(screen.err());
        line.setColorScheme(CommandLine.Help.defaultColorScheme(
                screen.colour() ? CommandLine.Help.Ansi.ON : CommandLine.Help.Ansi.OFF));
        line.setUsageHelpAutoWidth(false);
        line.setExecutionExceptionHandler((failure, command, parsed) -> {
            screen.out().flush();
            screen.printError("kagami: " + reason(Causes.of(failure)));
            return ExitCode.FAILED;
        });
        line.setParameterExceptionHandler((wrong, args) -> {
            CommandLine command = wrong.getCommandLine();
            String name = command.getCommandSpec().qualifiedName();
            boolean mayShowSecret = wrong instanceof CommandLine.UnmatchedArgumentException
                    && (AdminCommands.managesPasswords(command.getCommandSpec())
                            || Stream.of(args)
                                    .anyMatch(arg -> arg.matches("(?is).*(password|secret|jaas|passphrase).*=.*")));
            screen.printError(name + ": "
                    + (mayShowSecret
                            ? "Unknown or unmatched arguments, not shown because they may contain a secret. Quote values that have spaces."
                            : wrong.getMessage()));
            MirrorsCommand.suggestion(wrong, List.of(args))
                    .ifPresentOrElse(
                            screen.err()::println,
                            () -> CommandLine.UnmatchedArgumentException.printSuggestions(wrong, screen.err()));
            screen.err().println("Try '" + name + " --help'.");
            return ExitCode.WRONG_USAGE;
        });
        return line;
    }

    /** Picocli inspects each command that is added, which delays the start. */
    private static boolean hasChosenCommand(CommandLine line, String... arguments) {
        return arguments.length > 0 && line.getSubcommands().containsKey(arguments[0]);
    }

    private static void addOtherCommands(CommandLine line, Screen screen, Clusters clusters) {
        line.addSubcommand(new LedgerCommand(screen, clusters))
                .addSubcommand(new CommandLine(new StorageCommand())
                        .addSubcommand(new StorageExportCommand(screen, clusters))
                        .addSubcommand(new StorageScrubCommand(screen, clusters)))
                .addSubcommand(
                        new CommandLine(new BucketCommand()).addSubcommand(new TakeOverCommand(screen, clusters)))
                .addSubcommand(new CommandLine(new SalvageCommand(screen, clusters))
                        .addSubcommand(new SalvageProduceCommand(screen, clusters)))
                .addSubcommand(new DemoCommand(screen))
                .addSubcommand(new ShellCommand(screen, clusters, Shell::commandLine))
                .addSubcommand(new CompletionCommand())
                .addSubcommand(new HelpCommand(screen))
                .addSubcommand(new VersionCommand(screen, clusters));
    }

    private static void provideVersion(CommandLine command) {
        command.getCommandSpec().version(VersionCommand.RELEASE);
        command.getSubcommands().values().forEach(Shell::provideVersion);
    }

    private static String reason(Throwable failure) {
        if (failure instanceof Refused || failure instanceof DemoFailed || failure instanceof InvalidConfig) {
            return failure.getMessage();
        }
        String text = failure.getMessage() == null ? failure.toString() : failure.getMessage();
        StackTraceElement[] at = failure.getStackTrace();
        return text + " (" + failure.getClass().getSimpleName() + (at.length == 0 ? "" : " at " + at[0])
                + "); this is a bug in the Kagami CLI, please report it";
    }
}
