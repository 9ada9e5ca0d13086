package io.kagami.protocol.move;

import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.security.MirrorLogin;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What the operator has asked for.
 *
 * @param dir null in a dry run without one
 * @param groups those that a finish moves by themselves
 */
public record MoveRequest(
        Path dir,
        Client source,
        Client target,
        Selection selection,
        List<String> groups,
        Set<Option> options,
        Settings settings) {
    /**
     * @param bytesPerSecond null keeps the move's rate
     * @param startPosition of the topics that the command plans; null for the earliest
     * @param metricsListener of {@code --follow}; null for the default
     */
    public record Settings(long timeoutMs, Long bytesPerSecond, String startPosition, String metricsListener) {}

    /** The switches of {@code kagami move}. */
    public enum Option {
        ACLS,
        NO_ACLS,
        ACCEPT_MARKERS,
        DRY_RUN,
        YES,
        FOLLOW,
        STATUS,
        FINISH,
        /** A finish in the other direction. */
        ROLL_BACK,
        TWO_WAY,
        ABANDON,
        START_OVER,
        FORCE
    }

    /** @param file null for a plaintext cluster */
    public record Client(Path file, MirrorLogin login, ClientOptions options) {
        private static final int FRAME_BYTES_MAX = 256 << 20;

        /** On a busy machine, the first connection competes with the start of this JVM and of the node. */
        private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(30);

        /**
         * @param config that of the file, with its stores embedded
         * @throws IllegalArgumentException if the addresses or the config are invalid
         */
        public static Client of(String servers, Path file, Map<String, String> config) {
            MirrorLogin login = new MirrorLogin(config);
            ClientOptions options = new ClientOptions(
                    List.of(servers.split(",")),
                    config.getOrDefault("client.id", "kagami-move"),
                    Duration.ofMillis(Long.parseLong(config.getOrDefault("request.timeout.ms", "30000"))),
                    CONNECT_TIMEOUT,
                    -1,
                    FRAME_BYTES_MAX);
            return new Client(file == null ? null : file.toAbsolutePath(), login, options.withSecurity(login.client()));
        }

        public String servers() {
            return String.join(",", options.bootstrapServers());
        }
    }

    public boolean has(Option option) {
        return options.contains(option);
    }

    public long timeoutMs() {
        return settings.timeoutMs();
    }

    /** Whether it leaves the clusters and the directory as they are, and so can run beside any other command. */
    public boolean changesNothing() {
        return has(Option.DRY_RUN) || has(Option.STATUS);
    }

    /** A finish that names groups takes no topic by default. */
    public boolean movesOnlyGroups() {
        return !groups.isEmpty() && selection.topics().isEmpty();
    }

    /** Whether the selection picks topics of an existing move, instead of defining the move. */
    public boolean narrows() {
        return finishes() || has(Option.ABANDON) || has(Option.START_OVER);
    }

    public boolean finishes() {
        return has(Option.FINISH) || (has(Option.ROLL_BACK) && !has(Option.ABANDON));
    }

    /** Whether it is about the copy from the new cluster to the old. Its source and target are then swapped. */
    public boolean isBack() {
        return has(Option.ROLL_BACK) || (has(Option.ABANDON) && has(Option.TWO_WAY));
    }
}
