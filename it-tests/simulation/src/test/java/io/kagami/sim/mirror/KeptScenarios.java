package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A mirror of the topics t0 to t6. Each has one partition with ten records of one key. */
abstract class KeptScenarios {
    static final int TOPICS = 7;

    final Map<String, String> configs = new TreeMap<>();
    MirrorWorld world;

    void simulate(int nodes, Runnable scenario) {
        MirrorWorld.simulate(1, nodes, Map.of(), created -> {
            world = created;
            world.source.holes = 0;
            world.configs.putAll(configs);
            IntStream.range(0, TOPICS).forEach(number -> create("t" + number, 10));
            world.startMirror();
            world.awaitEqual();
            world.run(8_000);
            scenario.run();
        });
    }

    void create(String topic, int records) {
        world.source.create(topic, 1);
        append(topic, records);
    }

    SourceLog onSource(String topic) {
        return world.source.topics.get(topic).partitions.get(0);
    }

    void append(String topic, int records) {
        for (int i = 0; i < records; i++) {
            onSource(topic).put(new SimpleRecord(world.source.env.wallMs(), new byte[1], new byte[10]));
        }
    }

    void awaitError(String topic, StatusCode code) {
        world.await(
                code.name(),
                () -> world.state(topic, 0).error() != null
                        && world.state(topic, 0).error().is(code));
    }

    void delete(String... topics) {
        Stream.of(topics).forEach(world.source.topics::remove);
        Stream.of(topics).forEach(topic -> awaitError(topic, StatusCode.TOPIC_DELETED));
    }

    void recreate(String topic) {
        world.source.topics.remove(topic);
        create(topic, 3);
        awaitError(topic, StatusCode.TOPIC_RECREATED);
    }

    boolean isHeld(String topic) {
        return HeldRecords.marked(world.topic(topic).configs()).any();
    }

    void hold(String topic, String key, String value) {
        world.source.configs.put(topic, Map.of(key, value));
        world.await("the hold", () -> isHeld(topic));
    }

    /** The source deletes records that a group has not read. */
    void deleteUnread(String topic, long offset) {
        world.source.groups.commit("billing", topic, 0, 1, -1);
        onSource(topic).trim(offset);
        world.await("the salvage", () -> world.log(topic, 0).start() == offset);
    }

    List<KeptItem> kept() {
        ListKeptRecordsResponse response = world.operator.kept("all");
        assertThat(response.errorCode()).as(response.errorMessage()).isZero();
        assertThat(response.gaps()).isEmpty();
        return response.items();
    }

    KeptItem assertKept(String topic, Cause cause, long records) {
        List<KeptItem> items = kept();
        assertThat(items)
                .extracting(KeptItem::topic, KeptItem::cause, KeptItem::records, KeptItem::exact)
                .containsExactly(tuple(topic, cause, records, true));
        return items.get(0);
    }

    void acceptAll() {
        ok(world.operator.accept("all", world.operator.kept("all")));
        assertThat(kept()).isEmpty();
        assertThat(world.operator.describe().losses()).allMatch(loss -> loss.unacknowledged() == 0);
        assertThat(world.ledger()).anyMatch(entry -> entry.kind() == LedgerEntry.Kind.ACCEPTED);
    }

    static void assertRefused(MirrorResponse response, StatusCode code) {
        assertThat(response.topics()).singleElement().satisfies(result -> {
            assertThat(result.errorCode()).isNotZero();
            assertThat(result.causes()).extracting(Notice::code).containsExactly(code.name());
        });
    }

    double gauge(String name, String... tags) {
        return world.world.nodes().stream()
                .mapToDouble(node -> node.mirrorGauge(name, tags))
                .sum();
    }
}
