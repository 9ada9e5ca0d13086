package io.kagami.it.twin;

import io.kagami.it.support.Fill;
import io.kagami.it.twin.Recipe.SizeLimit;
import io.kagami.it.twin.Recipe.Trait;
import io.kagami.it.twin.Verdict.Kind;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;

/**
 * The records of the old cluster that the new one has deleted since the finish. A rollback leaves them, and only the topic's retention may remove them.
 *
 * @param left the old cluster at the finish
 * @param onTarget the new cluster before the rollback
 * @param returned the old cluster after the rollback
 */
record HistoryProbe(Survey left, Survey onTarget, Survey returned) implements Probe {
    /** Deletes them, after which the clusters must give the same answers. */
    void repeatDeletions() {
        Map<TopicPartition, RecordsToDelete> deletions = new HashMap<>();
        returned.logs().forEach((partition, log) -> {
            long start = onTarget.logs().get(partition).start();
            if (log.start() < start) {
                deletions.put(partition, RecordsToDelete.beforeOffset(start));
            }
        });
        Fill.get(returned.site().admin().deleteRecords(deletions).all());
    }

    @Override
    public void judge(Survey twin, Verdict verdict) {
        for (Recipe recipe : twin.recipes()) {
            boolean mayExpire = recipe.has(Trait.EXPIRES_PAST) || recipe.sizeLimit() != SizeLimit.NONE;
            for (TopicPartition partition : recipe.topicPartitions()) {
                Log before = left.logs().get(partition);
                Log after = returned.logs().get(partition);
                long deletedTo = onTarget.logs().get(partition).start();
                NavigableMap<Long, Log.Entry> kept = before == null
                        ? new TreeMap<>()
                        : before.records().tailMap(mayExpire ? after.start() : 0, true);
                RecordsProbe.difference(
                                new TreeMap<>(kept).headMap(deletedTo, false),
                                after.records().headMap(deletedTo, false))
                        .ifPresent(text -> verdict.differs(Kind.HISTORY, partition, text));
            }
        }
    }
}
