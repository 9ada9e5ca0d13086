package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.offsets.SyncedOffset.State;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.LocalGroups.Change;
import io.kagami.mirror.ports.LocalGroups.Retention;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.sync.core.GroupFact;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Expires the offsets of mirrored partitions that the source does not have, and the rows stored for them. It runs at the end of a sync round, so that no
 * sync writes meanwhile. The group coordinator applies Kafka's retention rules too, which keep the offsets of a group that is in use on the destination.
 * Used on the mirror's loop only.
 */
final class OffsetExpiry {
    private static final Logger LOG = LoggerFactory.getLogger(OffsetExpiry.class);
    private static final int CALLS_IN_FLIGHT = 100;

    /**
     * The result of a round that has read all of the source's groups.
     *
     * @param logs of the partitions whose offsets it could read
     * @param unsettled groups that may have offsets on the source although their rows do not say so
     * @param needsRoom whether a group coordinator has refused an offset for lack of memory
     */
    record Listing(
            Map<String, Uuid> topics, Map<PartitionName, Position> logs, Set<String> unsettled, boolean needsRoom) {}

    private record Offset(SyncedOffsets.Key key, PartitionName at) {}

    private final MirrorContext mirror;
    private final SyncedGroups synced;
    private final Flow flow;
    private long checkedAtMs;

    OffsetExpiry(MirrorContext mirror, SyncedGroups synced) {
        this.mirror = mirror;
        this.synced = synced;
        this.flow = mirror.flow();
        this.checkedAtMs = mirror.executor().elapsedMs();
    }

    /** Starts the retention of offsets that the source no longer has. The next check makes up for a failure. */
    CompletableFuture<Void> onGone(Collection<SyncedOffsets.Key> offsets) {
        long nowMs = mirror.executor().nowMs();
        return synced.put(offsets.stream()
                        .map(key -> new GroupFact.Gone(key.group(), key.topicId(), nowMs))
                        .toList())
                .exceptionally(this::failed);
    }

    /** A failure is only logged, because the next check makes up for it. */
    CompletableFuture<Void> checkIfDue(Listing listing) {
        Retention retention = mirror.groups().retention();
        if (!listing.needsRoom() && mirror.executor().elapsedMs() - checkedAtMs < retention.checkIntervalMs()) {
            return CompletableFuture.completedFuture(null);
        }
        checkedAtMs = mirror.executor().elapsedMs();
        return flow.on(mirror.groups().standings(Set.copyOf(listing.topics().keySet())))
                .thenCompose(groups -> new Check(listing, retention, groups).run())
                .thenCompose(checked -> synced.remove(GroupFact.obsolete(synced.all(GroupFact.class)).stream()
                        .map(GroupFact::key)
                        .toList()))
                .exceptionally(this::failed);
    }

    private Void failed(Throwable failure) {
        LOG.atWarn()
                .addKeyValue("mirror", mirror.name())
                .addKeyValue("reason", Texts.reason(failure))
                .log("Failed to expire group offsets; retrying at the next check");
        return null;
    }

    private long goneAtMs(SyncedOffsets.Key offset) {
        return synced.find(GroupFact.Gone.keyOf(offset), GroupFact.Gone.class)
                .map(GroupFact.Gone::atMs)
                .orElse(Long.MAX_VALUE);
    }

    private final class Check {
        private final Listing listing;
        private final Retention retention;
        private final Map<String, Standing> groups;
        private final Map<String, Boolean> selected = new HashMap<>();
        private final List<SyncedOffsets.Key> undated = new ArrayList<>();
        private final List<Offset> expired = new ArrayList<>();
        private final List<Offset> evictable = new ArrayList<>();
        private final Set<SyncedOffsets.Key> obsolete =
                Collections.newSetFromMap(SyncedOffsets.Key.newMap(Codec.MEMBER));
        private boolean hasFailed;

        Check(Listing listing, Retention retention, Map<String, Standing> groups) {
            this.listing = listing;
            this.retention = retention;
            this.groups = groups;
        }

        CompletableFuture<Void> run() {
            listing.topics()
                    .forEach((topic, id) -> synced.forEach(
                            id,
                            (key, last) -> judge(new Offset(key, new PartitionName(topic, key.partition())), last)));
            groups.forEach((group, standing) -> standing.offsets().keySet().stream()
                    .map(at -> new Offset(
                            new SyncedOffsets.Key(group, listing.topics().get(at.topic()), at.partition()), at))
                    .filter(offset -> isListed(offset) && synced.get(offset.key()) == null)
                    .forEach(expired::add));

            return onGone(undated)
                    .thenCompose(dated -> send(expired, mirror.groups()::expire))
                    .thenCompose(sent -> evict())
                    .thenCompose(evicted -> synced.remove(obsolete));
        }

        private boolean isListed(Offset offset) {
            return listing.logs().containsKey(offset.at())
                    && !listing.unsettled().contains(offset.key().group());
        }

        private void judge(Offset offset, SyncedOffset last) {
            if (!isListed(offset)) {
                return;
            }
            SyncedOffsets.Key key = offset.key();
            Standing standing = groups.getOrDefault(key.group(), Standing.NONE);
            boolean gone = last.state() == State.GONE;
            if (standing.offset(offset.at()) < 0) {
                if (gone
                        || !selected.computeIfAbsent(
                                key.group(), mirror.config().syncs().groups()::matches)) {
                    obsolete.add(key);
                }
            } else if (gone && goneAtMs(key) <= retention.cutoffMs()) {
                expired.add(offset);
            } else if (gone) {
                // Format 7 stored no time, and a time in the future is from a wrong clock.
                if (goneAtMs(key) > mirror.executor().nowMs()) {
                    undated.add(key);
                }
                if (listing.needsRoom() && isUnused(offset, last, standing)) {
                    evictable.add(offset);
                }
            }
        }

        /** Whether the offset holds no progress that was made on the destination. A forwarded topic's progress is also written to the source. */
        private boolean isUnused(Offset offset, SyncedOffset last, Standing standing) {
            long startOffset = listing.logs().get(offset.at()).startOffset();
            return standing.subscribed().isEmpty()
                    && standing.offset(offset.at()) <= Math.max(last.sourceOffset(), startOffset)
                    && mirror.cluster()
                            .topic(offset.at().topic())
                            .filter(topic -> !topic.hasBeenForwarded())
                            .isPresent();
        }

        /** Deletes the offsets of the older half of the gone groups, because a group that exists needs their room. */
        private CompletableFuture<?> evict() {
            List<String> oldestFirst = evictable.stream()
                    .map(Offset::key)
                    .sorted(Comparator.comparingLong(OffsetExpiry.this::goneAtMs))
                    .map(SyncedOffsets.Key::group)
                    .distinct()
                    .toList();
            Set<String> evicted = new HashSet<>(oldestFirst.subList(0, (oldestFirst.size() + 1) / 2));
            if (!evicted.isEmpty()) {
                LOG.atWarn()
                        .addKeyValue("mirror", mirror.name())
                        .addKeyValue("groups", evicted.size())
                        .log(
                                "Deleting the offsets of groups that are gone from the source early, because a group coordinator is short of memory");
            }
            evictable.removeIf(offset -> !evicted.contains(offset.key().group()));
            return send(evictable, mirror.groups()::delete);
        }

        /** An offset that the coordinator keeps loses its row too, and then counts as the destination's own. */
        private CompletableFuture<?> send(
                List<Offset> offsets, BiFunction<String, Map<PartitionName, Change>, CompletionStage<?>> call) {
            Map<String, List<Offset>> byGroup = offsets.stream()
                    .collect(Collectors.groupingBy(offset -> offset.key().group()));
            return flow.each(byGroup.keySet(), CALLS_IN_FLIGHT, group -> {
                // Each call to an unavailable coordinator would delay the next sync further.
                if (hasFailed) {
                    return CompletableFuture.completedFuture(null);
                }
                List<Offset> own = byGroup.get(group);
                return flow.on(call.apply(group, own.stream().collect(Collectors.toMap(Offset::at, this::deletion))))
                        .thenRun(() -> own.forEach(offset -> obsolete.add(offset.key())))
                        .exceptionally(failure -> {
                            if (!hasFailed) {
                                failed(failure);
                            }
                            hasFailed = true;
                            return null;
                        });
            });
        }

        private Change deletion(Offset offset) {
            long committed = groups.get(offset.key().group()).offset(offset.at());
            return new Change(
                    committed, null, false, listing.logs().get(offset.at()).leaderEpoch());
        }
    }
}
