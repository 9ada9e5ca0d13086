package io.kagami.cli;

import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The help entry of {@code kagami server}; the start script runs the server itself, in a JVM set up for it. */
@Command(
        name = "server",
        mixinStandardHelpOptions = true,
        description = {
            "Run a broker until SIGTERM.",
            "A sample configuration is in conf/kagami.properties.",
            "Set JVM options with KAGAMI_HEAP_OPTS and KAGAMI_JVM_OPTS."
        },
        footer = {
            "  kagami server conf/kagami.properties",
            "  kagami server --config=conf/kagami.properties --override log.dirs=/srv/kagami"
        })
@SuppressWarnings("UnusedVariable") // the fields define the help text
final class ServerCommand implements Runnable {
    @Parameters(paramLabel = "FILE", arity = "0..1", description = "Broker properties file.")
    private Path file;

    @Option(names = "--config", paramLabel = "FILE", description = "Alternative to the FILE argument.")
    private Path config;

    @Option(
            names = "--override",
            paramLabel = "KEY=VALUE",
            description = "Override a config from the file. Repeatable.")
    private List<String> overrides;

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(
                spec.commandLine(),
                file == null && config == null
                        ? "Missing configuration file: pass FILE or --config=FILE"
                        : "Start the broker with the launcher: bin/kagami server --config "
                                + (file == null ? config : file) + " ('server' must be the first argument)");
    }
}
