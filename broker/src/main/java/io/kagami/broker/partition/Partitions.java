package io.kagami.broker.partition;

import io.kagami.log.SalvageFile;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/** All partitions of this broker; copy-on-write, any thread. Follows the cluster image. */
public interface Partitions {
    Optional<Partition> get(String topic, int partition);

    Optional<Partition> get(Uuid topicId, int partition);

    Collection<Partition> all();

    /**
     * Whether the partition's topic is mirrored according to the metadata that partitions follow, which can be ahead of the published image.
     * If this returns false on the partition's loop, a concurrent start takes effect in a later task of that loop.
     */
    boolean isMirrored(Partition partition);

    /** As {@link io.kagami.log.LogDirectory#salvage}: waits for the disk. */
    Optional<SalvageFile> salvage(Partition partition, long from, long to);

    /** As {@link io.kagami.log.LogDirectory#keep}: waits for the disk. */
    SalvageFile keep(Partition partition, long from, long to, ByteBuffer bytes);
}
