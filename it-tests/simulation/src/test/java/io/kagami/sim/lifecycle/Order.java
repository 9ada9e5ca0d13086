package io.kagami.sim.lifecycle;

import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.sim.mirror.MirrorWorld;
import java.util.List;
import java.util.stream.Stream;

/** A command with its topics and further options. */
record Order(Command command, List<String> topics, List<String> options, long timeoutMs, String mirror) {
    /** Covers the 30 seconds for which a drain watches the source's writers, and a push waits for late writes. */
    static final long TIMEOUT_MS = 50_000;

    static final String ESTIMATED_GAP = "offset-gap";

    /** Small, because a push pays for each skipped offset. */
    static final String SMALL_GAP = "offset-gap=30";

    private static final String DRY_RUN = "dry-run";

    /** A simulated target need not have a cleaner. */
    private static final String ACCEPT_MARKERS = "accept-markers";

    /** For the mirror of the source. */
    Order(Command command, List<String> topics, List<String> options, long timeoutMs) {
        this(command, topics, options, timeoutMs, MirrorWorld.MIRROR);
    }

    Order naming(String other) {
        return new Order(command, topics, options, timeoutMs, other);
    }

    static Order of(Command command, String topic, String... options) {
        return new Order(command, List.of(topic), List.of(options), TIMEOUT_MS);
    }

    Order with(String option) {
        return new Order(
                command,
                topics,
                Stream.concat(options.stream(), Stream.of(option)).distinct().toList(),
                timeoutMs,
                mirror);
    }

    Order on(String topic) {
        return new Order(command, List.of(topic), options, timeoutMs, mirror);
    }

    /** A recover has a dry run only for these two options. */
    boolean hasPreview() {
        return command.hasDryRun()
                || command == Command.RECOPY
                || (command == Command.RECOVER && options.contains("accept-config"));
    }

    Order dryRun() {
        return with(DRY_RUN);
    }

    boolean isDryRun() {
        return options.contains(DRY_RUN);
    }

    MirrorTopicsRequest request(String named, String operationId) {
        return new MirrorTopicsRequest(
                        named,
                        topics,
                        List.of(),
                        Stream.of(
                                        Stream.ofNullable(command.option),
                                        options.stream(),
                                        Stream.of(ACCEPT_MARKERS)
                                                .filter(any -> command == Command.PUSH || command == Command.RECREATE))
                                .flatMap(each -> each)
                                .map(option -> option.equals(SMALL_GAP) ? ESTIMATED_GAP : option)
                                .toList(),
                        operationId,
                        command.hasTimeout() ? timeoutMs : null,
                        null)
                .withOffsetGap(options.contains(SMALL_GAP) ? 30L : null);
    }
}
