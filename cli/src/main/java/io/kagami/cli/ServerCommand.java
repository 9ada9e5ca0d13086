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
            "The distribution has a commented configuration in conf/kagami.properties.",
            "KAGAMI_HEAP_OPTS and KAGAMI_JVM_OPTS set its JVM up."
        })
@SuppressWarnings("UnusedVariable") // the fields define the help text
final class ServerCommand implements Runnable {
    @Parameters(paramLabel = "FILE", arity = "0..1", description = "Properties file; Kafka's keys where they exist.")
    private Path file;

    @Option(names = "--config", paramLabel = "FILE", description = "The same as FILE.")
    private Path config;

    @Option(names = "--override", paramLabel = "KEY=VALUE", description = "Override a key of the file. Repeatable.")
    private List<String> overrides;

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(
                spec.commandLine(),
                file == null && config == null
                        ? "Missing configuration file: pass FILE or --config=FILE"
                        : "The server is started by the script: bin/kagami server --config "
                                + (file == null ? config : file) + ", with 'server' first");
    }
}
