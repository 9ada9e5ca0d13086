package io.kagami.mirror.push.leader;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.ports.LocalGroups.Standing;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Knows where this cluster's share groups are in the pushed topics. One lookup serves all of them. Used on the mirror's loop only. */
final class ShareOffsets {
    private static final Logger LOG = LoggerFactory.getLogger(ShareOffsets.class);
    private static final long REFRESH_MS = 10_000;

    private final LeaderContext mirror;

    /** The topics that were asked for since the last lookup began. */
    private final Set<String> wanted = new HashSet<>();

    /** By topic, the share groups that read it. */
    private final Map<String, List<Standing>> groups = new HashMap<>();

    private boolean reading;
    private long readAtMs;
    private long retryAtMs = Long.MIN_VALUE;

    ShareOffsets(LeaderContext mirror) {
        this.mirror = mirror;
    }

    /** The first offset that a share group has yet to consume. It is 0 while that is unknown, so that a push need not wait. */
    long first(PartitionName at) {
        refresh(at.topic());
        return !groups.containsKey(at.topic())
                ? 0
                : groups.get(at.topic()).stream()
                        .mapToLong(group -> Math.max(0, group.offset(at)))
                        .min()
                        .orElse(Long.MAX_VALUE);
    }

    void refresh(String topic) {
        long nowMs = mirror.executor().elapsedMs();
        wanted.add(topic);
        if (reading || nowMs < retryAtMs || (groups.containsKey(topic) && nowMs - readAtMs < REFRESH_MS)) {
            return;
        }
        Set<String> topics = Set.copyOf(wanted);
        wanted.clear();
        reading = true;
        readAtMs = nowMs;
        mirror.onLoop(
                mirror.groups().standings(topics),
                all -> {
                    reading = false;
                    topics.forEach(name -> groups.put(
                            name,
                            all.values().stream()
                                    .filter(group -> shares(group, name))
                                    .toList()));
                },
                failure -> {
                    reading = false;
                    retryAtMs = mirror.executor().elapsedMs() + PushLeader.TICK_MS;
                    LOG.atDebug()
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("Failed to look up the share groups of pushed topics");
                });
    }

    private static boolean shares(Standing group, String topic) {
        return group.type() == GroupPosition.Type.SHARE
                && (group.subscribed().contains(topic)
                        || group.offsets().keySet().stream()
                                .anyMatch(at -> at.topic().equals(topic)));
    }

    void clear() {
        groups.clear();
        wanted.clear();
    }
}
