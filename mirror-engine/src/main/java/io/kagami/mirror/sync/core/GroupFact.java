package io.kagami.mirror.sync.core;

import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.ports.SyncedOffsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * One thing that a mirror stores about a group of the source, so that a failover knows it without the source. A row
 * has the key of an offset and one number. Facts other than offsets use a negative partition number, their slot.
 */
public sealed interface GroupFact {
    SyncedOffsets.Key key();

    /** The row's value. A fact that has none stores 0. */
    default long encode() {
        return 0;
    }

    /** Empty for a row of a later release. */
    static Optional<GroupFact> decode(SyncedOffsets.Key key, long value) {
        String group = key.group();
        Uuid topicId = key.topicId();
        if (key.isOffset()) {
            return Optional.of(new Offset(key, SyncedOffset.decode(value)));
        }
        if (key.partition() <= WriteBack.FIRST_SLOT) {
            SyncedOffsets.Key offset = new SyncedOffsets.Key(group, topicId, WriteBack.FIRST_SLOT - key.partition());
            return Optional.of(WriteBack.of(offset, value >> Integer.SIZE, value));
        }
        return Optional.ofNullable(
                switch (key.partition()) {
                    case ShareRepeats.SLOT ->
                        value == 0 || value == 1
                                ? new AwaitsUpgrade(group, topicId, value == 0)
                                : new ShareRepeats(group, topicId, Math.max(0, value - 1));
                    case Gone.SLOT -> new Gone(group, topicId, value);
                    case NoRoom.SLOT -> new NoRoom(group, topicId);
                    case DeadLetters.SLOT -> new DeadLetters(group, topicId);
                    case UnsyncedShare.SLOT -> new UnsyncedShare(group, topicId);
                    default -> null;
                });
    }

    /** Those of a mirror's facts that describe a group or an offset which is no longer stored. */
    static List<GroupFact> obsolete(Stream<GroupFact> all) {
        List<GroupFact> others = new ArrayList<>();
        Set<String> groups = new HashSet<>();
        Set<SyncedOffsets.Key> goneTimes = Collections.newSetFromMap(SyncedOffsets.Key.newMap(Codec.MEMBER));
        all.forEach(fact -> {
            if (fact instanceof Offset offset) {
                groups.add(offset.key().group());
                if (offset.value().state() == SyncedOffset.State.GONE) {
                    goneTimes.add(Gone.keyOf(offset.key()));
                }
            } else {
                others.add(fact);
            }
        });
        return others.stream()
                .filter(fact -> isObsolete(fact, groups.contains(fact.key().group()), goneTimes))
                .toList();
    }

    private static boolean isObsolete(GroupFact fact, boolean hasOffsets, Set<SyncedOffsets.Key> goneTimes) {
        if (fact instanceof ShareRepeats repeats) {
            return repeats.records() == 0 || !hasOffsets;
        }
        if (fact instanceof Gone) {
            return !goneTimes.contains(fact.key());
        }
        return !hasOffsets && (fact instanceof WriteBack || fact instanceof DeadLetters);
    }

    /** The source's offset when it was last read. */
    record Offset(SyncedOffsets.Key key, SyncedOffset value) implements GroupFact {
        @Override
        public long encode() {
            return value.encode();
        }
    }

    /** The number of the topic's records that a share group would get again. */
    record ShareRepeats(String group, Uuid topicId, long records) implements GroupFact {
        private static final int SLOT = -1;

        public static ShareRepeats none(String group, Uuid topicId) {
            return new ShareRepeats(group, topicId, 0);
        }

        @Override
        public SyncedOffsets.Key key() {
            return new SyncedOffsets.Key(group, topicId, SLOT);
        }

        @Override
        public long encode() {
            return records == 0 ? -1 : records + 1;
        }
    }

    /**
     * A share group or a streams group that has had no sync since the upgrade to format 8. It is stored under any one
     * topic, in the slot of {@link ShareRepeats}.
     */
    record AwaitsUpgrade(String group, Uuid topicId, boolean share) implements GroupFact {
        @Override
        public SyncedOffsets.Key key() {
            return new SyncedOffsets.Key(group, topicId, ShareRepeats.SLOT);
        }

        @Override
        public long encode() {
            return share ? 0 : 1;
        }
    }

    /** The wall clock time at which an offset of the group and topic last disappeared from the source. */
    record Gone(String group, Uuid topicId, long atMs) implements GroupFact {
        private static final int SLOT = -2;

        public static SyncedOffsets.Key keyOf(SyncedOffsets.Key offset) {
            return new SyncedOffsets.Key(offset.group(), offset.topicId(), SLOT);
        }

        @Override
        public SyncedOffsets.Key key() {
            return new SyncedOffsets.Key(group, topicId, SLOT);
        }

        @Override
        public long encode() {
            return atMs;
        }
    }

    /** The destination had no room for the group's offsets. */
    record NoRoom(String group, Uuid topicId) implements GroupFact {
        private static final int SLOT = -3;

        @Override
        public SyncedOffsets.Key key() {
            return new SyncedOffsets.Key(group, topicId, SLOT);
        }
    }

    /** The group has a dead-letter queue on the source. */
    record DeadLetters(String group, Uuid topicId) implements GroupFact {
        private static final int SLOT = -4;

        @Override
        public SyncedOffsets.Key key() {
            return new SyncedOffsets.Key(group, topicId, SLOT);
        }
    }

    /** A share group consumes the topic on the source, and lacks an offset for it. */
    record UnsyncedShare(String group, Uuid topicId) implements GroupFact {
        private static final int SLOT = -5;

        @Override
        public SyncedOffsets.Key key() {
            return new SyncedOffsets.Key(group, topicId, SLOT);
        }
    }

    /** The low 32 bits of the source's offset before and after a write-back. One row changes both atomically. */
    record WriteBack(SyncedOffsets.Key offset, int before, int after) implements GroupFact {
        private static final int FIRST_SLOT = -16;

        public static WriteBack of(SyncedOffsets.Key offset, long before, long after) {
            return new WriteBack(offset, (int) before, (int) after);
        }

        public static SyncedOffsets.Key keyOf(SyncedOffsets.Key offset) {
            return new SyncedOffsets.Key(offset.group(), offset.topicId(), FIRST_SLOT - offset.partition());
        }

        public boolean matches(long sourceOffset) {
            return (int) sourceOffset == before || (int) sourceOffset == after;
        }

        @Override
        public SyncedOffsets.Key key() {
            return keyOf(offset);
        }

        @Override
        public long encode() {
            return ((long) before << Integer.SIZE) | Integer.toUnsignedLong(after);
        }
    }
}
