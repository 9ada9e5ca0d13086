package io.kagami.cli.connection;

import io.kagami.cli.shell.Words;
import io.kagami.cli.wire.Secrets;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.SecretInClear;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.config.InvalidConfig;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.SuggestedCommand;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * How a command reaches its cluster: by its options, or else by the connection of {@code kagami shell} or the environment variables. Credentials that
 * the command does not name itself are never sent to another cluster than their own.
 */
public final class ConnectionOptions {
    private static final String SERVER_VARIABLE = "KAGAMI_BOOTSTRAP_SERVER";
    private static final String CONFIG_VARIABLE = "KAGAMI_COMMAND_CONFIG";
    private static final String DEFAULT_SERVER = "127.0.0.1:9092";
    private static final int FRAME_BYTES_MAX = 100 * 1024 * 1024;
    private static final int CONNECT_TIMEOUT_MS = 10_000;
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

    @Option(
            names = "--bootstrap-server",
            paramLabel = "HOST:PORT",
            split = ",",
            description = "Brokers to connect to. Default: the brokers in --command-config, " + SERVER_VARIABLE
                    + ", or else 127.0.0.1:9092.")
    private List<String> bootstrapServers;

    @Option(
            names = "--command-config",
            paramLabel = "FILE",
            description = "Kafka client properties, such as TLS and SASL settings. Default: " + CONFIG_VARIABLE + ".")
    private Path commandConfig;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    /** @param origin the option or variable that an invalid server is reported under */
    private record Resolved(List<String> servers, String origin, ClientConfig config) {}

    private Resolved resolved;

    public Wire connect(Clusters clusters) {
        return connect(clusters, Duration.ZERO);
    }

    /** @param patience the least request timeout, for a command that the server takes long to finish */
    public Wire connect(Clusters clusters, Duration patience) {
        if (clusters instanceof ShellConnection shell && bootstrapServers == null && commandConfig == null) {
            return shell.wire(patience);
        }
        ClientOptions options = options(patience, clusters);
        try {
            return new Wire(clusters.client(options), options, "--bootstrap-server");
        } catch (IllegalArgumentException e) {
            throw invalidServer(e);
        }
    }

    /** Connects to a second cluster. It gets only the credentials of its own file, which may be null. */
    public Wire connectOther(Clusters clusters, String option, List<String> servers, Path file, Duration patience) {
        ClientOptions options = options(patience, new Resolved(servers, option, read(file)));
        try {
            return new Wire(clusters.client(options), options, option);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), option + ": " + e.getMessage(), e);
        }
    }

    /** Validates the options and returns the connection that the commands of {@code kagami shell} share. */
    public ShellConnection share(Clusters clusters) {
        try {
            return new ShellConnection(clusters, patience -> options(patience, clusters));
        } catch (IllegalArgumentException e) {
            throw invalidServer(e);
        }
    }

    /**
     * A command that reaches the same cluster when it is pasted, such as {@code kagami mirrors receipt prod --command-config admin.properties}. It
     * repeats only the options, because the environment variables and the connection of {@code kagami shell} apply to the next command too.
     */
    public String suggest(SuggestedCommand command) {
        return command.plusOptions(context().connection()).line();
    }

    /** @param arguments those after {@code kagami}, quoted as for a shell */
    public String suggest(String arguments) {
        return suggest(SuggestedCommand.of(words("kagami " + arguments)));
    }

    /** Splits and unquotes a part of a command line. */
    public static List<String> words(String text) {
        return Words.parse(text).all().stream().map(Words.Word::text).toList();
    }

    /** Adds these options to the commands in a notice. */
    public CommandContext context() {
        List<String> words = new ArrayList<>();
        if (bootstrapServers != null) {
            words.addAll(List.of("--bootstrap-server", String.join(",", bootstrapServers)));
        }
        if (commandConfig != null) {
            words.addAll(List.of("--command-config", commandConfig.toString()));
        }
        return new CommandContext(null, List.of(), words);
    }

    /** The first address of the cluster, for a prompt. */
    public String target(Clusters clusters) {
        return resolved(clusters).servers().stream().findFirst().orElse("").strip();
    }

    private ParameterException invalidServer(IllegalArgumentException cause) {
        String origin = resolved == null ? "--bootstrap-server" : resolved.origin();
        return new ParameterException(spec.commandLine(), origin + ": " + cause.getMessage(), cause);
    }

    private Resolved resolved(Clusters clusters) {
        if (resolved == null) {
            resolved = resolve(clusters);
        }
        return resolved;
    }

    /** A {@link ShellConnection} has no environment, so a command with connection options never receives the shell's credentials. */
    private Resolved resolve(Clusters clusters) {
        List<String> variableServers = split(clusters.environment().get(SERVER_VARIABLE));
        String variableFile = clusters.environment().getOrDefault(CONFIG_VARIABLE, "");
        boolean fromVariable = commandConfig == null && !variableFile.isBlank();
        ClientConfig config = fromVariable ? readVariableFile(variableFile) : read(commandConfig);
        List<String> fileServers = split(config.values().get("bootstrap.servers"));
        if (bootstrapServers != null) {
            List<String> known = Stream.concat(variableServers.stream(), fileServers.stream())
                    .toList();
            if (fromVariable && !known.isEmpty() && !known.containsAll(split(String.join(",", bootstrapServers)))) {
                spec.commandLine()
                        .getErr()
                        .println("Warning: " + CONFIG_VARIABLE
                                + " is not used, because it is for other servers. Pass --command-config to use it.");
                config = read(null);
            }
            return new Resolved(bootstrapServers, "--bootstrap-server", config);
        }
        if (!variableServers.isEmpty() && (fromVariable || fileServers.isEmpty())) {
            return new Resolved(variableServers, SERVER_VARIABLE, config);
        }
        String fallback = clusters instanceof ShellConnection shell ? shell.address() : DEFAULT_SERVER;
        // An empty value in the file is an error, and must not select the fallback.
        return new Resolved(
                List.of(config.values()
                        .getOrDefault("bootstrap.servers", fallback)
                        .split(",")),
                "--bootstrap-server",
                config);
    }

    private ClientConfig read(Path file) {
        return ClientConfig.read(file, spec.commandLine().getErr());
    }

    private ClientConfig readVariableFile(String file) {
        try {
            return read(Path.of(file));
        } catch (InvalidConfig | InvalidPathException | Refused e) {
            throw new Refused(CONFIG_VARIABLE + ": " + e.getMessage(), e);
        }
    }

    private static List<String> split(String servers) {
        return servers == null || servers.isBlank()
                ? List.of()
                : Stream.of(servers.split(",")).map(String::strip).toList();
    }

    private ClientOptions options(Duration patience, Clusters clusters) {
        return options(patience, resolved(clusters));
    }

    private static ClientOptions options(Duration patience, Resolved connection) {
        Map<String, String> values = connection.config().values();
        long requestTimeoutMs = Long.parseLong(
                values.getOrDefault(ClientConfig.REQUEST_TIMEOUT, String.valueOf(REQUEST_TIMEOUT.toMillis())));
        boolean allowsPlaintext = Boolean.parseBoolean(values.get(SecretInClear.ALLOW_PLAINTEXT));
        return new ClientOptions(
                        connection.servers(),
                        values.getOrDefault("client.id", "kagami-shell"),
                        Duration.ofMillis(Math.max(requestTimeoutMs, patience.toMillis())),
                        Duration.ofMillis(Math.min(CONNECT_TIMEOUT_MS, requestTimeoutMs)),
                        -1,
                        FRAME_BYTES_MAX)
                .withSecurity(connection.config().security(), request -> !allowsPlaintext && Secrets.areIn(request));
    }
}
