package io.kagami.mirror.status;

import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.HeldRecords;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Tells partition leaders whether records that the source has deleted are deleted on the destination too. Called on the mirror's loop. */
public interface RetentionCheck {
    enum Verdict {
        DELETE,
        /** A retention change waits for the operator. */
        HELD,
        /** The destination topic has a retention of its own. */
        OWN_RETENTION,
        /** The source's configs could not be read; the caller may check again at once. */
        UNKNOWN
    }

    /** Whether the topic is already known to keep what the source deletes. */
    boolean keeps(String topic);

    /** The offset at which the source's own copy of the partition began, or 0. The source never had the records below it, so it has not deleted them. */
    long sourceCopyStart(String topic, int partition);

    /**
     * Call this after the deletion was observed.
     *
     * @param wanted once false, no request is sent and the verdict is UNKNOWN
     */
    CompletableFuture<Verdict> check(String topic, BooleanSupplier wanted);

    /** The shorter {@code delete.retention.ms} of the two clusters. They differ while a change is held. */
    long tombstoneRetentionMs(String topic);

    /** @param configs the current ones if the source denies reading its own */
    record Restored(DestinationConfigs configs, HeldRecords kept) {}

    /** Reads the source's configs, and finds how a restore leaves the topic. Fails if they cannot be read. */
    CompletableFuture<Restored> afterRestore(String topic);
}
