package io.kagami.broker.mirror.ledger;

import io.kagami.broker.metadata.Cluster;
import io.kagami.protocol.Causes;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the time of new incidents, because the rules that find them have no clock. Every node that sees an undated incident proposes its
 * time, and the first proposal counts. Thread-safe.
 */
final class IncidentDating {
    private static final Logger LOG = LoggerFactory.getLogger(IncidentDating.class);

    private final Cluster cluster;
    private final InstantSource clock;
    private final AtomicBoolean proposing = new AtomicBoolean();

    IncidentDating(Cluster cluster, InstantSource clock) {
        this.cluster = cluster;
        this.clock = clock;
    }

    /** To be called after every change of the metadata, which also repeats a proposal that has failed. */
    void follow() {
        cluster.image().incidents().dating(clock.millis()).ifPresent(record -> {
            if (proposing.compareAndSet(false, true)) {
                LOG.warn("Some partitions may have lost committed records. Run kagami ledger to list them");
                cluster.propose(record).whenComplete((image, failure) -> {
                    proposing.set(false);
                    if (failure == null) {
                        follow();
                    } else {
                        LOG.info(
                                "The time of an incident was not recorded: {}",
                                Causes.of(failure).getMessage());
                    }
                });
            }
        });
    }
}
