package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.MIRROR;
import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.Records;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** The tail of a compacted topic is older than what applications have written since the failover. */
class CompactedTailTest {
    private static final TopicPartition PRICES = new TopicPartition("prices", 0);
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    private static SimpleRecord record(MirrorWorld world, String value) {
        return new SimpleRecord(world.source.env.wallMs(), "key".getBytes(UTF_8), value.getBytes(UTF_8));
    }

    private static List<String> values(MirrorWorld world, TopicPartition log) {
        long end = world.applications.records.offset(log, Records.LATEST, IsolationLevel.READ_UNCOMMITTED);
        return world.applications.records.consume(log, 0, end).stream()
                .map(record -> UTF_8.decode(record.value()).toString())
                .toList();
    }

    private static void failOverWithTails(MirrorWorld world) {
        world.source.holes = 0;
        world.source.configs.put(PRICES.topic(), Map.of("cleanup.policy", "compact"));
        for (TopicPartition log : List.of(PRICES, ORDERS)) {
            world.source.create(log.topic(), 1).partitions.get(0).put(record(world, "copied"));
        }
        world.configs.put("topics.include", ".*");
        world.startMirror();
        world.awaitEqual();
        world.source.stopAll();
        ok(world.operator.stop("all"));
        world.source.startAll();
        for (TopicPartition log : List.of(PRICES, ORDERS)) {
            world.source.log(log.topic(), 0).put(record(world, "lost"));
            world.applications.records.produce(
                    log, null, MemoryRecords.withRecords(Compression.NONE, record(world, "new")));
        }
    }

    @Test
    void itIsAppendedOnlyByForceAndHoldsUpNoOtherTopic() {
        simulate(1, 1, Map.of(), world -> {
            failOverWithTails(world);

            var append = new MirrorTopicsRequest(MIRROR, List.of("all"), List.of(), List.of("append"));
            assertThat(refusal(world.operator.command(PrivateApi.SALVAGE_MIRROR_TOPICS, append)))
                    .containsOnlyOnce(StatusCode.TAIL_REPLACES_VALUES);
            assertThat(values(world, PRICES)).containsExactly("copied", "new");
            assertThat(values(world, ORDERS)).containsExactly("copied", "new", "lost");

            Operator.CliResult forced =
                    world.operator.cli("mirrors", "salvage", MIRROR, "--topics", "all", "--append", "--force", "--yes");
            assertThat(forced.exitCode()).as(forced.err()).isZero();
            assertThat(values(world, PRICES)).containsExactly("copied", "new", "lost");
            ok(world.operator.command(PrivateApi.SALVAGE_MIRROR_TOPICS, append));
        });
    }
}
