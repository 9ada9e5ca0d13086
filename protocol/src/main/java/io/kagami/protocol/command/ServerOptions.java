package io.kagami.protocol.command;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options of {@code kagami server}. An absent one is null. */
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
public final class ServerOptions extends LauncherCommand {
    @Parameters(paramLabel = "FILE", arity = "0..1", description = "Broker properties file.")
    public String file;

    @Option(names = "--config", paramLabel = "FILE", description = "Alternative to the FILE argument.")
    public String config;

    @Option(
            names = "--override",
            paramLabel = "KEY=VALUE",
            description = "Override a config from the file. Repeatable.")
    public List<String> overrides = new ArrayList<>();

    /** Only the entry point of the container image passes it. */
    @Option(names = "--image-root", hidden = true)
    public String imageRoot;

    @Override
    String refusal(String words) {
        return file == null && config == null
                ? "Missing configuration file: pass FILE or --config=FILE"
                : "Start the broker with the launcher: bin/kagami server --config " + (file == null ? config : file)
                        + " ('server' must be the first argument)";
    }
}
