package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.group.SyncedOffset;
import io.kagami.mirror.core.group.SyncedOffset.State;
import io.kagami.mirror.loop.Windows;
import io.kagami.mirror.ports.LocalGroups.Change;
import io.kagami.mirror.ports.LocalGroups.Retention;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.SyncedOffsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
    private long checkedAtMs;

    OffsetExpiry(MirrorContext mirror, SyncedGroups synced) {
        this.mirror = mirror;
        this.synced = synced;
        this.checkedAtMs = mirror.executor().elapsedMs();
    }

    /** Starts the retention of offsets that the source no longer has. {@code done} also runs after a failure. */
    void onGone(Collection<SyncedOffsets.Key> offsets, Runnable done) {
        Map<SyncedOffsets.Key, Long> times = new HashMap<>();
        offsets.forEach(key -> times.put(key.goneTime(), mirror.executor().nowMs()));
        synced.put(times, this::failed, done);
    }

    /** {@code done} also runs after a failure, which the next check makes up for. */
    void checkIfDue(Listing listing, Runnable done) {
        Retention retention = mirror.groups().retention();
        if (!listing.needsRoom() && mirror.executor().elapsedMs() - checkedAtMs < retention.checkIntervalMs()) {
            done.run();
            return;
        }
        checkedAtMs = mirror.executor().elapsedMs();
        mirror.onLoop(
                mirror.groups().standings(Set.copyOf(listing.topics().keySet())),
                groups -> new Check(listing, retention, groups).run(done),
                failure -> {
                    failed(failure);
                    done.run();
                });
    }

    private void failed(Throwable failure) {
        LOG.atWarn()
                .addKeyValue("mirror", mirror.name())
                .addKeyValue("reason", Texts.reason(failure))
                .log("Failed to expire group offsets; retrying at the next check");
    }

    private long goneAtMs(SyncedOffsets.Key offset) {
        return mirror.synced().last(mirror.name(), offset.goneTime()).orElse(Long.MAX_VALUE);
    }

    /** The times that no offset needs any more, and the other notes about groups that no longer exist. */
    private List<SyncedOffsets.Key> obsoleteNotes() {
        List<SyncedOffsets.Key> keys = mirror.synced().groupKeys(mirror.name());
        Set<SyncedOffsets.Key> needed = keys.stream()
                .filter(key -> key.isOffset() && synced.isAbsent(key))
                .map(SyncedOffsets.Key::goneTime)
                .collect(Collectors.toSet());
        Set<String> groups = keys.stream()
                .filter(SyncedOffsets.Key::isOffset)
                .map(SyncedOffsets.Key::group)
                .collect(Collectors.toSet());
        return keys.stream().filter(key -> isObsolete(key, needed, groups)).toList();
    }

    private boolean isObsolete(SyncedOffsets.Key note, Set<SyncedOffsets.Key> goneTimes, Set<String> groups) {
        if (note.isShareRepeats()) {
            return UnsupportedGroups.storedType(mirror, note).isEmpty()
                    && (!ShareSync.hasRepeats(mirror, note) || !groups.contains(note.group()));
        }
        return (note.isGoneTime() && !goneTimes.contains(note))
                || ((note.isWriteBack() || note.isDeadLetters()) && !groups.contains(note.group()));
    }

    private final class Check {
        private final Listing listing;
        private final Retention retention;
        private final Map<String, Standing> groups;
        private final Map<String, Boolean> selected = new HashMap<>();
        private final List<SyncedOffsets.Key> undated = new ArrayList<>();
        private final List<Offset> expired = new ArrayList<>();
        private final List<Offset> evictable = new ArrayList<>();
        private final Set<SyncedOffsets.Key> obsolete = new HashSet<>();
        private boolean hasFailed;

        Check(Listing listing, Retention retention, Map<String, Standing> groups) {
            this.listing = listing;
            this.retention = retention;
            this.groups = groups;
        }

        void run(Runnable done) {
            listing.topics()
                    .forEach((topic, id) -> synced.forEach(
                            id,
                            (key, last) -> judge(new Offset(key, new PartitionName(topic, key.partition())), last)));
            groups.forEach((group, standing) -> standing.offsets().keySet().stream()
                    .map(at -> new Offset(
                            new SyncedOffsets.Key(group, listing.topics().get(at.topic()), at.partition()), at))
                    .filter(offset -> isListed(offset) && synced.get(offset.key()) == null)
                    .forEach(expired::add));

            Runnable removeNotes = () -> synced.remove(obsoleteNotes(), OffsetExpiry.this::failed, done);
            Runnable removeRows = () -> synced.remove(obsolete, OffsetExpiry.this::failed, removeNotes);
            onGone(undated, () -> send(expired, mirror.groups()::expire, () -> evict(removeRows)));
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
        private void evict(Runnable done) {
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
            send(evictable, mirror.groups()::delete, done);
        }

        /** An offset that the coordinator keeps loses its row too, and then counts as the destination's own. */
        private void send(
                List<Offset> offsets,
                BiFunction<String, Map<PartitionName, Change>, CompletionStage<?>> call,
                Runnable done) {
            Map<String, List<Offset>> byGroup = offsets.stream()
                    .collect(Collectors.groupingBy(offset -> offset.key().group()));
            Windows.run(
                    List.copyOf(byGroup.keySet()),
                    CALLS_IN_FLIGHT,
                    (group, next) -> {
                        // Each call to an unavailable coordinator would delay the next sync further.
                        if (hasFailed) {
                            mirror.executor().post(next);
                            return;
                        }
                        mirror.onLoop(
                                call.apply(
                                        group,
                                        byGroup.get(group).stream()
                                                .collect(Collectors.toMap(Offset::at, this::deletion))),
                                applied -> {
                                    byGroup.get(group).forEach(offset -> obsolete.add(offset.key()));
                                    next.run();
                                },
                                failure -> {
                                    if (!hasFailed) {
                                        failed(failure);
                                    }
                                    hasFailed = true;
                                    next.run();
                                });
                    },
                    done);
        }

        private Change deletion(Offset offset) {
            long committed = groups.get(offset.key().group()).offset(offset.at());
            return new Change(
                    committed, null, false, listing.logs().get(offset.at()).leaderEpoch());
        }
    }
}
