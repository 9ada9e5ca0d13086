package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.cut.coordinator.core.Bookmark;
import io.kagami.mirror.cut.core.TopicStanding;
import io.kagami.mirror.cut.core.TopicStanding.Place;
import io.kagami.mirror.ports.FailoverStore;
import io.kagami.mirror.sync.covered.RowCodec;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.internals.ByteUtils;

/** The names and bytes of the rows in which a cut is stored: a header, one for each topic, one for each group and topic, and the standings. */
final class CutRows {
    static final String HEADER = FailoverStore.CUT_HEADER;
    static final String SCOPE = "n";
    static final String PRODUCERS = "p";
    static final String BOOKMARK = "b";
    private static final String STANDING = "s/";
    private static final String TOPIC = "t/";
    private static final String GROUP = "g/";
    private static final List<Place> PLACES = List.of(Place.CURRENT, Place.BEHIND, Place.OUTSIDE);

    /**
     * @param atMs see {@link ProvenCut#atMs}, but on the wall clock
     * @param groupFilter the patterns that selected the groups
     * @param checksum over the other rows, so that a damaged log cannot combine those of different cuts
     * @param applied whether a failover has set the group offsets, after which no coordinator may set them again
     * @param problem why that failover has missed the cut; empty if it has not
     * @param groupsUnset the groups whose offsets it has deleted; empty if there are none
     * @param plainLagMs see {@link ProvenCut#plainLagMs}; earlier releases omit and ignore it
     */
    record Header(
            long atMs,
            boolean counted,
            String groupFilter,
            long checksum,
            boolean applied,
            String problem,
            String groupsUnset,
            long plainLagMs) {
        Header applied(String unset) {
            return new Header(atMs, counted, groupFilter, checksum, true, problem, unset, plainLagMs);
        }

        /** The first reason stays. Once all partitions have reached the cut, a later doubt changes nothing. */
        Header missed(String why) {
            return applied || isMissed()
                    ? this
                    : new Header(atMs, counted, groupFilter, checksum, false, why, groupsUnset, plainLagMs);
        }

        Header withChecksum(long other) {
            return new Header(atMs, counted, groupFilter, other, applied, problem, groupsUnset, plainLagMs);
        }

        /** This cut, while groups without transactions may still have the offsets of an earlier one. */
        Header withOffsetsOf(Header earlier) {
            long lagMs = Math.max(plainLagMs, atMs - earlier.atMs + earlier.plainLagMs);
            return new Header(atMs, counted, groupFilter, checksum, applied, problem, groupsUnset, lagMs);
        }

        Header unused() {
            return new Header(atMs, counted, groupFilter, checksum, false, "", "", plainLagMs);
        }

        /** Whether it has the outcome of a failover. */
        boolean isUsed() {
            return applied || isMissed();
        }

        boolean isMissed() {
            return !problem.isEmpty();
        }
    }

    record TopicCut(Uuid topicId, long forwardingIndex, List<PartitionCut> partitions) {
        PartitionCut partition(int number) {
            return number < partitions.size() ? partitions.get(number) : PartitionCut.EMPTY;
        }
    }

    private CutRows() {}

    static String topicRow(String topic) {
        return TOPIC + topic;
    }

    static String standingRow(String topic) {
        return STANDING + topic;
    }

    static String groupRow(GroupOffsets offsets) {
        return GROUP + offsets.topic() + "/" + offsets.group();
    }

    static long checksum(String name, ByteBuffer value) {
        CRC32C crc = new CRC32C();
        crc.update(name.getBytes(StandardCharsets.UTF_8));
        crc.update(value.duplicate());
        return crc.getValue();
    }

    static ByteBuffer bytes(Header header) {
        return RowCodec.encode(out -> out.int64(header.atMs())
                .flag(header.counted())
                .text(header.groupFilter())
                .int64(header.checksum())
                .flag(header.applied())
                .text(header.problem())
                .text(header.groupsUnset())
                .int64(header.plainLagMs()));
    }

    static Header header(ByteBuffer row) {
        ByteBuffer in = row.duplicate();
        return new Header(
                in.getLong(),
                in.get() != 0,
                RowCodec.readText(in),
                in.getLong(),
                in.get() != 0,
                RowCodec.readText(in),
                RowCodec.readText(in),
                in.hasRemaining() ? in.getLong() : 0);
    }

    static ByteBuffer bytes(TopicCut topic) {
        return RowCodec.encode(out -> out.uuid(topic.topicId())
                .int64(topic.forwardingIndex())
                .list(topic.partitions(), cut -> write(out, cut)));
    }

    private static void write(RowCodec out, PartitionCut cut) {
        Cuts.Cut truncation = cut.lastTruncation();
        out.varlong(cut.endOffset())
                .varlong(cut.endOffset() - cut.startOffset())
                .varlong(cut.endOffset() - cut.stableOffset())
                .list(cut.committed(), out::varlong)
                .list(cut.undecided(), out::varlong)
                .list(
                        truncation == null ? List.<Long>of() : List.of(truncation.offset(), truncation.atMs()),
                        out::varlong);
    }

    private static PartitionCut partition(ByteBuffer in) {
        long endOffset = ByteUtils.readVarlong(in);
        long startOffset = endOffset - ByteUtils.readVarlong(in);
        long stableOffset = endOffset - ByteUtils.readVarlong(in);
        List<Long> committed = RowCodec.readList(in, ByteUtils::readVarlong);
        List<Long> undecided = RowCodec.readList(in, ByteUtils::readVarlong);
        List<Long> truncation = RowCodec.readList(in, ByteUtils::readVarlong);
        return new PartitionCut(
                startOffset,
                stableOffset,
                endOffset,
                committed,
                undecided,
                truncation.isEmpty() ? null : new Cuts.Cut(truncation.get(0), truncation.get(1)));
    }

    /** By name. */
    static Map<String, TopicCut> topics(Map<String, ByteBuffer> rows) {
        Map<String, TopicCut> topics = new TreeMap<>();
        rows.forEach((name, row) -> {
            if (name.startsWith(TOPIC)) {
                ByteBuffer in = row.duplicate();
                topics.put(
                        name.substring(TOPIC.length()),
                        new TopicCut(RowCodec.readUuid(in), in.getLong(), RowCodec.readList(in, CutRows::partition)));
            }
        });
        return topics;
    }

    /** Null if there is nothing to store. */
    static ByteBuffer bytes(TopicStanding standing) {
        return standing.equals(TopicStanding.PLAIN)
                ? null
                : RowCodec.encode(
                        out -> out.int8(PLACES.indexOf(standing.place())).flag(standing.transactional()));
    }

    /** By name. */
    static Map<String, TopicStanding> standings(Map<String, ByteBuffer> rows) {
        Map<String, TopicStanding> standings = new HashMap<>();
        rows.forEach((name, row) -> {
            if (name.startsWith(STANDING)) {
                ByteBuffer in = row.duplicate();
                standings.put(
                        name.substring(STANDING.length()), new TopicStanding(PLACES.get(in.get()), in.get() != 0));
            }
        });
        return standings;
    }

    /** Without its topics, which have rows of their own. */
    static ByteBuffer bytes(CutScope scope) {
        return RowCodec.encode(out -> out.list(scope.newTopics().include(), out::text)
                .list(scope.newTopics().exclude(), out::text)
                .list(scope.newTopics().except(), out::text)
                .list(scope.missed(), out::text)
                .list(scope.undiscovered(), out::text));
    }

    /** @param row null before format version 9 */
    static CutScope scope(ByteBuffer row) {
        if (row == null) {
            return new CutScope(List.of(), NewTopics.NONE, List.of(), List.of());
        }
        ByteBuffer in = row.duplicate();
        return new CutScope(List.of(), new NewTopics(texts(in), texts(in), texts(in)), texts(in), texts(in));
    }

    private static List<String> texts(ByteBuffer in) {
        return RowCodec.readList(in, RowCodec::readText);
    }

    static ByteBuffer bytes(Bookmark bookmark) {
        return RowCodec.encode(out -> List.of(bookmark.offsets(), bookmark.states())
                .forEach(positions -> out.uuid(positions.topicId()).list(positions.byPartition(), out::varlong)));
    }

    static Bookmark bookmark(ByteBuffer row) {
        ByteBuffer in = row.duplicate();
        return new Bookmark(positions(in), positions(in));
    }

    private static Bookmark.Positions positions(ByteBuffer in) {
        return new Bookmark.Positions(RowCodec.readUuid(in), RowCodec.readList(in, ByteUtils::readVarlong));
    }

    static ByteBuffer bytes(Set<Long> producers) {
        return RowCodec.encode(out -> out.list(new TreeSet<>(producers), out::varlong));
    }

    /** @param row null before format version 9 */
    static Set<Long> producers(ByteBuffer row) {
        return row == null ? Set.of() : Set.copyOf(RowCodec.readList(row.duplicate(), ByteUtils::readVarlong));
    }

    /** Null if there is nothing to store. */
    static ByteBuffer bytes(GroupOffsets group) {
        return group.offsets().isEmpty() && !group.transactional()
                ? null
                : RowCodec.encode(out -> out.flag(group.transactional())
                        .list(
                                group.offsets().entrySet(),
                                each -> out.varlong(each.getKey()).offset(each.getValue())));
    }

    /** Whether this is the row of a group that has committed no transaction in the topic. The row may be null. */
    static boolean isPlainGroup(String name, ByteBuffer row) {
        return name.startsWith(GROUP) && (row == null || row.get(row.position()) == 0);
    }

    /** Decodes them one by one. */
    static Stream<GroupOffsets> groups(Map<String, ByteBuffer> rows, BiPredicate<String, ByteBuffer> which) {
        return rows.entrySet().stream()
                .filter(row -> row.getKey().startsWith(GROUP) && which.test(row.getKey(), row.getValue()))
                .map(row -> group(row.getKey(), row.getValue().duplicate()));
    }

    static Stream<GroupOffsets> groups(Map<String, ByteBuffer> rows) {
        return groups(rows, (name, row) -> true);
    }

    private static GroupOffsets group(String name, ByteBuffer in) {
        String[] parts = name.split("/", 3);
        boolean transactional = in.get() != 0;
        Map<Integer, GroupPosition> offsets = new TreeMap<>();
        for (int left = ByteUtils.readUnsignedVarint(in); left > 0; left--) {
            offsets.put(ByteUtils.readVarint(in), RowCodec.readOffset(in));
        }
        return new GroupOffsets(parts[2], parts[1], transactional, offsets);
    }
}
