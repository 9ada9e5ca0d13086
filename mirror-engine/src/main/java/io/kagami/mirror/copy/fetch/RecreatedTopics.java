package io.kagami.mirror.copy.fetch;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Records in the loss ledger where a copy ends whose source topic was recreated. Used on the mirror's loop only. */
final class RecreatedTopics {
    private static final Logger LOG = LoggerFactory.getLogger(RecreatedTopics.class);
    private static final long RETRY_MS = 1000;

    private final LeaderContext mirror;

    RecreatedTopics(LeaderContext mirror) {
        this.mirror = mirror;
    }

    /**
     * Writes one entry per recreation. The ledger ignores duplicates after a restart.
     *
     * @param mark identifies the new topic, or -1 if it has no id
     * @param why how the recreation was detected
     */
    void note(PartitionFetch part, long mark, String why) {
        if (part.phase() != Phase.STOPPED && part.noticeRecreation(mark)) {
            write(part, mark, why);
        }
    }

    private void write(PartitionFetch part, long mark, String why) {
        Optional<Position> at = mirror.local().position(part.id());
        if (mirror.cluster().topicWithId(part.id().topicId()).isEmpty()) {
            return;
        } else if (at.isEmpty()) {
            mirror.executor().after(RETRY_MS, () -> write(part, mark, why));
            return;
        }
        long end = at.get().endOffset();
        LedgerEntry entry = part.id()
                .ledgerEntry(
                        mirror.executor().nowMs(),
                        Kind.SOURCE_RECREATED,
                        end,
                        Math.max(end, part.sourceEnd()) - 1,
                        mark,
                        -1,
                        why + "; the destination keeps the old topic's records",
                        null);
        mirror.onLoop(mirror.ledger().add(entry), written -> {}, failure -> {
            LOG.atWarn()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("partition", part)
                    .addKeyValue("reason", Texts.reason(failure))
                    .log("Failed to record a recreated source topic in the ledger; retrying");
            mirror.executor().after(RETRY_MS, () -> write(part, mark, why));
        });
    }
}
