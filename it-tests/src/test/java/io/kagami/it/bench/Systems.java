package io.kagami.it.bench;

import java.util.List;

/** Names of what is measured, as they stand in tables and result files. */
final class Systems {
    static final String KAGAMI = "kagami";
    /** Another distribution of Kagami, such as the last release. */
    static final String BASELINE = "baseline";
    /** A single Kagami node that flushes before it acknowledges, which is its default. */
    static final String FLUSHING = "flushing";
    /** Kagami with topics.prefix. */
    static final String PREFIXED = "prefixed";
    /** MirrorMaker 2 with large fetches and batches. */
    static final String MM2 = "mm2";
    /** MirrorMaker 2 with the settings it comes with. */
    static final String MM2_DEFAULT = "mm2-default";
    /** A second broker of the source cluster that becomes a replica. */
    static final String FOLLOWER = "follower";

    static final String KAFKA = "kafka";
    /** No broker at all: one thread sends a file, another discards it or, for each replica of a catch-up, writes it. */
    static final String SENDFILE = "sendfile";

    /** No broker at all: one thread per replica writes as many bytes to a file as the others copy. */
    static final String WRITE = "write";

    /** Kafka's clients on {@link BareReplicas}, or a {@link BareMove}. */
    static final String BARE = "bare";

    static final List<String> ALL =
            List.of(KAGAMI, BASELINE, FLUSHING, PREFIXED, MM2, MM2_DEFAULT, FOLLOWER, KAFKA, SENDFILE, WRITE, BARE);

    private Systems() {}
}
