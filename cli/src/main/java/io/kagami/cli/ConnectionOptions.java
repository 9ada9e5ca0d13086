package io.kagami.cli;

import io.kagami.cli.wire.Refused;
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
final class ConnectionOptions {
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

    Wire connect(Clusters clusters) {
        return connect(clusters, Duration.ZERO);
    }

    /** @param patience the least request timeout, for a command that the server takes long to finish */
    Wire connect(Clusters clusters, Duration patience) {
        ClientOptions options = options(patience);
        try {
            return new Wire(clusters.client(options), options, "--bootstrap-server");
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), "--bootstrap-server: " + e.getMessage(), e);
        }
    }

    private ClientOptions options(Duration patience) {
        if (config == null) {
            config = ClientConfig.read(commandConfig, spec.commandLine().getErr());
        }
        Map<String, String> values = config.values();
        long requestTimeoutMs = positive(
                "request.timeout.ms",
                values.getOrDefault("request.timeout.ms", String.valueOf(REQUEST_TIMEOUT.toMillis())));
        return new ClientOptions(
                        bootstrapServers != null
                                ? bootstrapServers
                                : List.of(values.getOrDefault("bootstrap.servers", "127.0.0.1:9092")
                                        .split(",")),
                        values.getOrDefault("client.id", "kagami-shell"),
                        Duration.ofMillis(Math.max(requestTimeoutMs, patience.toMillis())),
                        Duration.ofMillis(Math.min(CONNECT_TIMEOUT_MS, requestTimeoutMs)),
                        -1,
                        FRAME_BYTES_MAX)
                .withSecurity(config.security());
    }

    private long positive(String key, String value) {
        try {
            long number = Long.parseLong(value.strip());
            if (number > 0) {
                return number;
            }
        } catch (NumberFormatException e) {
            throw new Refused(commandConfig + ": " + key + " is '" + value + "', not a number of milliseconds", e);
        }
        throw new Refused(commandConfig + ": " + key + " is " + value + "; it must be greater than 0");
    }
}
