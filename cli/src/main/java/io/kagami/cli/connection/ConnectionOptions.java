package io.kagami.cli.connection;

import io.kagami.cli.wire.Wire;
import io.kagami.protocol.client.ClientOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** How a command reaches its cluster. */
public final class ConnectionOptions {
    private static final String DEFAULT_SERVER = "127.0.0.1:9092";
    private static final int FRAME_BYTES_MAX = 100 * 1024 * 1024;
    private static final int CONNECT_TIMEOUT_MS = 10_000;
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

    @Option(
            names = "--bootstrap-server",
            paramLabel = "HOST:PORT",
            split = ",",
            description = "Brokers to connect to. Default: the brokers in --command-config, or else 127.0.0.1:9092.")
    private List<String> bootstrapServers;

    @Option(
            names = "--command-config",
            paramLabel = "FILE",
            description = "Kafka client properties, such as TLS and SASL settings.")
    private Path commandConfig;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    private ClientConfig config;

    public Wire connect(Clusters clusters) {
        return connect(clusters, Duration.ZERO);
    }

    /** @param patience the least request timeout, for a command that the server takes long to finish */
    public Wire connect(Clusters clusters, Duration patience) {
        if (clusters instanceof ShellConnection shell && bootstrapServers == null && commandConfig == null) {
            return shell.wire(patience);
        }
        // Inside kagami shell, a command with connection options never receives the shell's credentials.
        ClientOptions options =
                options(patience, clusters instanceof ShellConnection shell ? shell.address() : DEFAULT_SERVER);
        try {
            return new Wire(clusters.client(options), options, "--bootstrap-server");
        } catch (IllegalArgumentException e) {
            throw invalidServer(e);
        }
    }

    /** Validates the options and returns the connection that the commands of {@code kagami shell} share. */
    public ShellConnection share(Clusters clusters) {
        try {
            return new ShellConnection(clusters, patience -> options(patience, DEFAULT_SERVER));
        } catch (IllegalArgumentException e) {
            throw invalidServer(e);
        }
    }

    /** A command that reaches the same cluster when it is pasted, such as {@code kagami mirrors receipt prod --command-config admin.properties}. */
    public String suggest(String arguments) {
        return "kagami " + arguments
                + (bootstrapServers == null ? "" : " --bootstrap-server " + quote(String.join(",", bootstrapServers)))
                + (commandConfig == null ? "" : " --command-config " + quote(commandConfig.toString()));
    }

    /** One word for a POSIX shell. */
    public static String quote(String word) {
        return word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }

    /** The first address of the cluster, for a prompt. */
    public String target(Clusters clusters) {
        String defaultServers = clusters instanceof ShellConnection shell ? shell.address() : DEFAULT_SERVER;
        return options(Duration.ZERO, defaultServers).bootstrapServers().get(0);
    }

    private ParameterException invalidServer(IllegalArgumentException cause) {
        return new ParameterException(spec.commandLine(), "--bootstrap-server: " + cause.getMessage(), cause);
    }

    private ClientOptions options(Duration patience, String defaultServers) {
        if (config == null) {
            config = ClientConfig.read(commandConfig, spec.commandLine().getErr());
        }
        Map<String, String> values = config.values();
        long requestTimeoutMs = Long.parseLong(
                values.getOrDefault(ClientConfig.REQUEST_TIMEOUT, String.valueOf(REQUEST_TIMEOUT.toMillis())));
        return new ClientOptions(
                        bootstrapServers != null
                                ? bootstrapServers
                                : List.of(values.getOrDefault("bootstrap.servers", defaultServers)
                                        .split(",")),
                        values.getOrDefault("client.id", "kagami-shell"),
                        Duration.ofMillis(Math.max(requestTimeoutMs, patience.toMillis())),
                        Duration.ofMillis(Math.min(CONNECT_TIMEOUT_MS, requestTimeoutMs)),
                        -1,
                        FRAME_BYTES_MAX)
                .withSecurity(config.security());
    }
}
