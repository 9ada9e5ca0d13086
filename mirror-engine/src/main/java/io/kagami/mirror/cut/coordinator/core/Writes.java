package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.GroupPartition;
import io.kagami.mirror.core.packed.GroupTopic;
import io.kagami.mirror.core.packed.OffsetMap;
import io.kagami.mirror.cut.coordinator.core.CutOffsets.Write;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** At most one {@link Write} for each offset, packed. */
final class Writes {
    private record Value(long logOffset, GroupPosition position) {}

    private static final Codec<Value> VALUE = new Codec<>(
            (out, value) -> {
                out.number(value.logOffset());
                if (value.position() != null) {
                    GroupPosition.PACKED.write(out, value.position());
                }
            },
            in -> new Value(in.number(), in.hasMore() ? GroupPosition.PACKED.read(in) : null));

    private final OffsetMap<GroupPartition, String, Value> writes = GroupPartition.newMap(VALUE);
    private long metadataCharacters;

    private static Write write(GroupPartition key, Value value) {
        return value == null ? null : new Write(key, value.position(), value.logOffset());
    }

    private static Write write(Map.Entry<GroupPartition, Value> entry) {
        return write(entry.getKey(), entry.getValue());
    }

    private static int metadata(Value value) {
        return value == null || value.position() == null
                ? 0
                : value.position().metadata().length();
    }

    /** Null if there is none. */
    Write get(GroupPartition key) {
        return write(key, writes.get(key));
    }

    void put(Write write) {
        Value value = new Value(write.logOffset(), write.value());
        metadataCharacters += metadata(value) - metadata(writes.put(write.key(), value));
    }

    void remove(GroupPartition key) {
        metadataCharacters -= metadata(writes.remove(key));
    }

    boolean has(GroupTopic row) {
        return writes.hasRow(row.topic(), row.group());
    }

    Stream<Write> of(GroupTopic row) {
        return writes.row(row.topic(), row.group()).entrySet().stream()
                .map(each -> write(
                        new GroupPartition(row.group(), new PartitionName(row.topic(), each.getKey())),
                        each.getValue()));
    }

    /** The writes may change meanwhile. */
    Stream<Write> ofTopic(String topic) {
        return writes.ofTopic(topic).map(Writes::write);
    }

    List<String> topics() {
        return writes.topics();
    }

    void forEach(Consumer<Write> action) {
        writes.entrySet().forEach(entry -> action.accept(write(entry)));
    }

    void clear() {
        writes.clear();
        metadataCharacters = 0;
    }

    long bytes() {
        return writes.bytes();
    }

    long metadataCharacters() {
        return metadataCharacters;
    }
}
