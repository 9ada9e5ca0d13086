package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.ILoggingEvent;
import io.kagami.mirror.core.Phase;
import io.kagami.sim.world.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Counts the source requests and log lines that a change costs on the partition leaders. */
class LeaderCostTest {
    private static final Map<String, String> NO_REFRESH = Map.of("mirror.metadata.refresh.interval.ms", "600000");
    private static final int PARTITIONS = 40;

    private static <T extends ApiMessage> List<T> record(MirrorWorld world, Class<T> type) {
        List<T> requests = new ArrayList<>();
        var earlier = world.source.intercept;
        world.source.intercept = (request, response) -> {
            if (type.isInstance(request)) {
                requests.add(type.cast(request));
            }
            return earlier.apply(request, response);
        };
        return requests;
    }

    @Test
    void aNewTopicCausesNoLookupOfTheOthers() {
        simulate(1, 3, NO_REFRESH, world -> {
            Stops.mirrored(world);
            world.run(6_000);
            List<MetadataRequestData> metadata = record(world, MetadataRequestData.class);
            List<ListOffsetsRequestData> offsets = record(world, ListOffsetsRequestData.class);

            world.source.create("new", 3);
            ok(world.operator.start("new"));
            world.awaitEqual();

            assertThat(offsets.stream()
                            .flatMap(request -> request.topics().stream())
                            .map(topic -> topic.name()))
                    .containsOnly("new");
            assertThat(metadata.stream()
                            .flatMap(request -> request.topics().stream())
                            .map(topic -> topic.name()))
                    .containsOnly("new");
        });
    }

    @Test
    void partitionsThatStartTogetherShareRequestsAndLogLines() {
        simulate(1, 1, NO_REFRESH, world -> {
            // A log that starts above 0 makes each partition confirm the source's identity.
            world.source.create("t", PARTITIONS).partitions.forEach(log -> {
                world.source.produce(log, 1);
                log.start = log.end;
                world.source.produce(log, 1);
            });
            List<MetadataRequestData> metadata = record(world, MetadataRequestData.class);
            List<ListOffsetsRequestData> offsets = record(world, ListOffsetsRequestData.class);

            List<ILoggingEvent> lines = OutageTest.logLinesDuring(() -> {
                world.startMirror();
                world.awaitEqual();
                world.run(1_000);
            });

            // Each new connection also checks the cluster ID, with a request for no topic.
            assertThat(metadata)
                    .filteredOn(request -> !List.of().equals(request.topics()))
                    .hasSizeLessThan(PARTITIONS / 2);
            assertThat(offsets).hasSizeLessThan(PARTITIONS / 2);
            List<Integer> counts = lines.stream()
                    .filter(line -> value(line, "phase") == Phase.MIRRORING)
                    .map(line -> (Integer) value(line, "count"))
                    .toList();
            assertThat(counts).hasSizeLessThan(4);
            assertThat(counts.stream().mapToInt(count -> count).sum()).isEqualTo(PARTITIONS);
        });
    }

    /** There are more partitions than the lag monitor sweeps in a second. */
    @Test
    void theGaugesOfIdlePartitionsFollowTheirSessionAndTheirOwnErrors() {
        simulate(1, 1, NO_REFRESH, world -> {
            int partitions = 130;
            world.source.create("t", partitions);
            world.startMirror();
            world.run(10_000);
            Node node = world.world.node(1);
            assertThat(node.mirrorGauge("topic.lag", "topic", "t")).isZero();
            assertThat(node.mirrorGauge("caught.up.age.seconds")).isLessThan(3);

            world.source.stopAll();
            world.run(1_200);
            assertThat(node.mirrorGauge("lag.unknown.partitions")).isEqualTo(partitions);
            assertThat(node.mirrorGauge("caught.up.age.seconds")).isBetween(1.0, 4.0);

            world.source.startAll();
            world.run(10_000);
            assertThat(node.mirrorGauge("lag")).isZero();

            world.source.refused = Errors.NOT_LEADER_OR_FOLLOWER;
            world.run(1_900);
            assertThat(node.mirrorGauge("lag.unknown.partitions")).isEqualTo(partitions);
        });
    }

    private static Object value(ILoggingEvent line, String key) {
        return line.getKeyValuePairs() == null
                ? null
                : line.getKeyValuePairs().stream()
                        .filter(pair -> pair.key.equals(key))
                        .findFirst()
                        .map(pair -> pair.value)
                        .orElse(null);
    }
}
