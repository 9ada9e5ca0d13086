package io.kagami.mirror.coordinator.cut;

import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.group.GroupRules.There;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.internals.ByteUtils;

/** The names and bytes of the rows in which a cut is stored: a header, one for each topic, and one for each group and topic. */
final class CutRows {
    static final String HEADER = "h";
    private static final String TOPIC = "t/";
    private static final String GROUP = "g/";

    /**
     * @param atMs see {@link ProvenCut#atMs}, but on the wall clock
     * @param groupFilter the patterns that selected the groups
     * @param checksum over the other rows, so that a damaged log cannot combine those of different cuts
     * @param applied whether a failover has set the group offsets, after which no coordinator may set them again
     * @param problem why that failover has missed the cut; empty if it has not
     * @param groupsUnset the groups whose offsets it has deleted; empty if there are none
     */
    record Header(
            long atMs,
            boolean counted,
            String groupFilter,
            long checksum,
            boolean applied,
            String problem,
            String groupsUnset) {
        Header applied(String unset) {
            return new Header(atMs, counted, groupFilter, checksum, true, problem, unset);
        }

        /** The first reason stays. Once all partitions have reached the cut, a later doubt changes nothing. */
        Header missed(String why) {
            return applied || isMissed()
                    ? this
                    : new Header(atMs, counted, groupFilter, checksum, false, why, groupsUnset);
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

    private interface Fields {
        void write(DataOutputStream out) throws IOException;
    }

    private CutRows() {}

    static String topicRow(String topic) {
        return TOPIC + topic;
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

    private static ByteBuffer bytes(Fields fields) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            fields.write(new DataOutputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return ByteBuffer.wrap(bytes.toByteArray());
    }

    private static void write(DataOutputStream out, String text) throws IOException {
        byte[] utf8 = Objects.requireNonNullElse(text, "").getBytes(StandardCharsets.UTF_8);
        ByteUtils.writeUnsignedVarint(utf8.length, out);
        out.write(utf8);
    }

    private static String text(ByteBuffer in) {
        byte[] utf8 = new byte[ByteUtils.readUnsignedVarint(in)];
        in.get(utf8);
        return new String(utf8, StandardCharsets.UTF_8);
    }

    private static void write(DataOutputStream out, List<Long> numbers) throws IOException {
        ByteUtils.writeUnsignedVarint(numbers.size(), out);
        for (long number : numbers) {
            ByteUtils.writeVarlong(number, out);
        }
    }

    private static <T> List<T> list(ByteBuffer in, Function<ByteBuffer, T> element) {
        return IntStream.range(0, ByteUtils.readUnsignedVarint(in))
                .mapToObj(i -> element.apply(in))
                .toList();
    }

    static ByteBuffer bytes(Header header) {
        return bytes(out -> {
            out.writeLong(header.atMs());
            out.writeBoolean(header.counted());
            write(out, header.groupFilter());
            out.writeLong(header.checksum());
            out.writeBoolean(header.applied());
            write(out, header.problem());
            write(out, header.groupsUnset());
        });
    }

    static Header header(ByteBuffer row) {
        ByteBuffer in = row.duplicate();
        return new Header(in.getLong(), in.get() != 0, text(in), in.getLong(), in.get() != 0, text(in), text(in));
    }

    static ByteBuffer bytes(TopicCut topic) {
        return bytes(out -> {
            out.writeLong(topic.topicId().getMostSignificantBits());
            out.writeLong(topic.topicId().getLeastSignificantBits());
            out.writeLong(topic.forwardingIndex());
            ByteUtils.writeUnsignedVarint(topic.partitions().size(), out);
            for (PartitionCut cut : topic.partitions()) {
                ByteUtils.writeVarlong(cut.endOffset(), out);
                ByteUtils.writeVarlong(cut.endOffset() - cut.startOffset(), out);
                ByteUtils.writeVarlong(cut.endOffset() - cut.stableOffset(), out);
                write(out, cut.committed());
                write(out, cut.undecided());
                Cuts.Cut truncation = cut.lastTruncation();
                write(out, truncation == null ? List.of() : List.of(truncation.offset(), truncation.atMs()));
            }
        });
    }

    private static PartitionCut partition(ByteBuffer in) {
        long endOffset = ByteUtils.readVarlong(in);
        long startOffset = endOffset - ByteUtils.readVarlong(in);
        long stableOffset = endOffset - ByteUtils.readVarlong(in);
        List<Long> committed = list(in, ByteUtils::readVarlong);
        List<Long> undecided = list(in, ByteUtils::readVarlong);
        List<Long> truncation = list(in, ByteUtils::readVarlong);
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
                        new TopicCut(new Uuid(in.getLong(), in.getLong()), in.getLong(), list(in, CutRows::partition)));
            }
        });
        return topics;
    }

    /** Null if there is nothing to store. */
    static ByteBuffer bytes(GroupOffsets group) {
        return group.offsets().isEmpty() && !group.transactional()
                ? null
                : bytes(out -> {
                    out.writeBoolean(group.transactional());
                    ByteUtils.writeUnsignedVarint(group.offsets().size(), out);
                    for (Map.Entry<Integer, There> each : group.offsets().entrySet()) {
                        ByteUtils.writeVarint(each.getKey(), out);
                        ByteUtils.writeVarlong(each.getValue().offset(), out);
                        ByteUtils.writeVarint(each.getValue().leaderEpoch(), out);
                        write(out, each.getValue().metadata());
                    }
                });
    }

    static List<GroupOffsets> groups(Map<String, ByteBuffer> rows) {
        List<GroupOffsets> groups = new ArrayList<>();
        rows.forEach((name, row) -> {
            if (name.startsWith(GROUP)) {
                String[] parts = name.split("/", 3);
                ByteBuffer in = row.duplicate();
                boolean transactional = in.get() != 0;
                Map<Integer, There> offsets = new TreeMap<>();
                for (int left = ByteUtils.readUnsignedVarint(in); left > 0; left--) {
                    offsets.put(
                            ByteUtils.readVarint(in),
                            new There(ByteUtils.readVarlong(in), ByteUtils.readVarint(in), text(in)));
                }
                groups.add(new GroupOffsets(parts[2], parts[1], transactional, offsets));
            }
        });
        return groups;
    }
}
