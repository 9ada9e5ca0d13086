package io.kagami.mirror.config;

/**
 * The node of {@code kagami move} is a buffer, which differs from a broker in many small ways. Each difference has a name here, and this is the only
 * place that knows which kind of node has which.
 */
public record Policy(ForCopy copy, ForDrain drain, ForPush push) {
    private static final Policy OF_BROKER = of(false);
    private static final Policy OF_BUFFER = of(true);

    /**
     * @param boundsLogs whether a fetch waits until the push has made room. A log may then have only the start of its source's.
     * @param watchesOtherTopics whether it reports the source's topics that nobody has selected. A move selects its topics itself.
     * @param replacesRecreatedTopics whether it keeps the old copy of a topic that the source has recreated, and copies the new one
     * @param servesClients whether anyone but the process itself can log in, and read the copy
     * @param lingerMs the least time between two small fetches. In a buffer, each leads to a write and a comparison on the target. Without a pause, a
     *     trickle of small batches costs the three processes a quarter more CPU.
     */
    public record ForCopy(
            boolean boundsLogs,
            boolean watchesOtherTopics,
            boolean replacesRecreatedTopics,
            boolean servesClients,
            int lingerMs) {}

    /**
     * @param stopsTopics whether a topic can become writable here. If not, a failover is refused, a drain only proves that the copy is complete, and a
     *     handover runs while the topic is mirrored. A failed handover then needs no new copy.
     * @param provesSilence whether it watches the source's end offsets itself. A move does that before it drains, and again after its handover.
     */
    public record ForDrain(boolean stopsTopics, boolean provesSilence) {}

    /**
     * @param dropsRecords whether it compares all that it writes at once, and then raises the log start offset. That offset then says nothing about what
     *     the source or the target has.
     * @param mirrorsBack whether a handover makes the topic a mirror of the target. If not, the push stays handed over.
     * @param refusesSourcesClusterId whether a target with the cluster ID of the topic's source is taken for that source. A move tells its clusters
     *     apart itself, because two can have the same ID.
     * @param watchesUnusedTopic whether a plan waits for writers also if the target's topic has never had a record. A move repeats its plan, and the push
     *     itself finds a writer that begins later.
     * @param continuesLiveTopics whether applications may be using a topic that a push continues, as after a move's late records. It then gets neither
     *     fillers nor the source's deletions.
     * @param ownsFinalConfigs whether final configs on the target can only come from this node's handover. A move may have finished in another directory.
     */
    public record ForPush(
            boolean dropsRecords,
            boolean mirrorsBack,
            boolean refusesSourcesClusterId,
            boolean watchesUnusedTopic,
            boolean continuesLiveTopics,
            boolean ownsFinalConfigs) {}

    public static Policy of(EngineOptions options) {
        return options.bufferBytes() > 0 ? OF_BUFFER : OF_BROKER;
    }

    private static Policy of(boolean buffer) {
        return new Policy(
                new ForCopy(
                        /* boundsLogs= */ buffer,
                        /* watchesOtherTopics= */ !buffer,
                        /* replacesRecreatedTopics= */ !buffer,
                        /* servesClients= */ !buffer,
                        /* lingerMs= */ buffer ? 5 : 0),
                new ForDrain(/* stopsTopics= */ !buffer, /* provesSilence= */ !buffer),
                new ForPush(
                        /* dropsRecords= */ buffer,
                        /* mirrorsBack= */ !buffer,
                        /* refusesSourcesClusterId= */ !buffer,
                        /* watchesUnusedTopic= */ !buffer,
                        /* continuesLiveTopics= */ buffer,
                        /* ownsFinalConfigs= */ !buffer));
    }
}
