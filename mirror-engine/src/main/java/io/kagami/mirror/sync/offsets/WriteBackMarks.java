package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.Arrival;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.sync.core.GroupFact;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores which offsets the write-back may have left on the source, so that the next coordinator can tell them from somebody else's.
 * The synced offsets cannot show that, because they follow any commit. Used on the mirror's loop only.
 */
public record WriteBackMarks(MirrorContext mirror, SyncedGroups synced) {
    private static final Logger LOG = LoggerFactory.getLogger(WriteBackMarks.class);

    public Optional<GroupFact.WriteBack> get(SyncedOffsets.Key offset) {
        return synced.find(GroupFact.WriteBack.keyOf(offset), GroupFact.WriteBack.class);
    }

    /** The groups start at the offsets that were just synced. That also outdates the marks of their earlier subscriptions. */
    public CompletableFuture<Void> reset(List<String> groups, Map<String, Arrival> arrivals, Set<String> forwarded) {
        List<GroupFact> marks = new ArrayList<>();
        for (LocalTopic topic : topics(forwarded)) {
            for (String group : groups) {
                for (int partition = 0; partition < topic.partitions(); partition++) {
                    SyncedOffsets.Key key = new SyncedOffsets.Key(group, topic.topicId(), partition);
                    if (arrivals.get(group).topics().contains(topic.name()) || get(key).isPresent()) {
                        long offset =
                                synced.isAbsent(key) ? -1 : synced.get(key).sourceOffset();
                        marks.add(GroupFact.WriteBack.of(key, offset, offset));
                    }
                }
            }
        }
        return synced.put(marks);
    }

    /** Deletes the marks of all other topics. */
    public void retain(Set<String> forwarded) {
        Set<Uuid> ids = topics(forwarded).stream().map(LocalTopic::topicId).collect(Collectors.toSet());
        mirror.onLoop(
                synced.remove(synced.all(GroupFact.WriteBack.class)
                        .map(GroupFact::key)
                        .filter(key -> !ids.contains(key.topicId()))
                        .toList()),
                removed -> {},
                failure -> LOG.atInfo()
                        .addKeyValue("mirror", mirror.name())
                        .addKeyValue("reason", Texts.reason(failure))
                        .log("Cannot delete the marks of written-back offsets; the next coordinator retries"));
    }

    private List<LocalTopic> topics(Set<String> names) {
        return names.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .toList();
    }
}
