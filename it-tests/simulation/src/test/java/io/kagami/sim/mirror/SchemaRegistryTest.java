package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.records.RegistryTopics;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.Records;
import io.kagami.sim.mirror.Operator.CliResult;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A registry that issues its highest ID plus one. The source gives ID 2 to a schema that is not mirrored. */
class SchemaRegistryTest {
    private MirrorWorld world;
    private TopicPartition schemas;

    private void simulate(String topic, Runnable scenario) {
        MirrorWorld.simulate(1, 1, Map.of(), simulated -> {
            mirror(simulated, topic);
            scenario.run();
        });
    }

    private void mirror(MirrorWorld simulated, String topic) {
        world = simulated;
        schemas = new TopicPartition(topic, 0);
        world.source.holes = 0;
        world.configs.put("topics.include", ".*");
        world.source.configs.put(topic, Map.of("cleanup.policy", "compact"));
        world.source.create(topic, 1);
        world.source.create("payments", 1);
        world.source.log(topic, 0).put(schema("orders", 1));
        world.startMirror();
        world.awaitEqual();
    }

    private SimpleRecord schema(String subject, long id) {
        String key = "{\"keytype\":\"SCHEMA\",\"subject\":\"" + subject + "\",\"version\":1,\"magic\":1}";
        String value = JsonText.write(Map.of("subject", subject, "version", 1, "id", id, "schema", subject));
        return new SimpleRecord(world.source.env.wallMs(), key.getBytes(UTF_8), value.getBytes(UTF_8));
    }

    private long endOffset(TopicPartition partition) {
        return world.applications.records.offset(partition, Records.LATEST, IsolationLevel.READ_UNCOMMITTED);
    }

    private List<Record> records() {
        return world.applications.records.consume(schemas, 0, endOffset(schemas));
    }

    private List<Long> ids() {
        return records().stream()
                .map(record -> JsonText.read(UTF_8.decode(record.value()).toString()))
                .map(value -> (Long) ((Map<?, ?>) value).get("id"))
                .toList();
    }

    private void register(String subject) {
        register(subject, ids().stream().reduce(0L, Math::max) + 1);
    }

    private void register(String subject, long id) {
        world.applications.records.produce(
                schemas, null, MemoryRecords.withRecords(Compression.NONE, schema(subject, id)));
    }

    private MirrorResponse failOver() {
        world.source.stopAll();
        MirrorResponse response = ok(world.operator.stop("all"));
        world.source.startAll();
        world.source.log(schemas.topic(), 0).put(schema("payments", 2));
        world.source.log("payments", 0).put(new SimpleRecord(world.source.env.wallMs(), new byte[] {0, 0, 0, 0, 2}));
        return response;
    }

    private CliResult skipIds() {
        return world.operator.cli("topics", "skip-schema-ids", "--topic", schemas.topic());
    }

    private MirrorResponse append() {
        return world.operator.command(
                PrivateApi.SALVAGE_MIRROR_TOPICS,
                new MirrorTopicsRequest(MirrorWorld.MIRROR, List.of("all"), List.of(), List.of("append")));
    }

    private CliResult salvageSchemas() {
        assertThat(world.operator
                        .cli("mirrors", "salvage", MirrorWorld.MIRROR, "--topics", schemas.topic())
                        .exitCode())
                .isZero();
        return world.operator.produceSalvaged(world.operator.ledger().stream()
                .filter(entry -> entry.topic().equals(schemas.topic()))
                .findAny()
                .orElseThrow());
    }

    @ParameterizedTest
    @ValueSource(strings = {"_schemas", "store"})
    void theFailoverSkipsTheLostIdsSoThatTheirSchemasCanReturn(String topic) {
        simulate(topic, () -> {
            assertThat(codes(world.operator.stop("all", Permit.DRY_RUN).notices()))
                    .doesNotContain(StatusCode.REGISTRY_NOT_READY);
            assertThat(codes(failOver().notices())).doesNotContain(StatusCode.REGISTRY_NOT_READY);
            assertThat(records()).extracting(Record::offset).contains(endOffset(schemas) - 1);
            assertThat(skipIds().exitCode()).isZero();

            register("refunds");
            assertThat(salvageSchemas().exitCode()).isZero();
            assertThat(ids()).containsExactly(1L, 10_001L, 10_002L, 2L);
            assertThat(codes(ok(append()))).contains(StatusCode.TAIL_APPENDED);
        });
    }

    @Test
    void aFullDiskDoesNotKeepTheIdsFromBeingSkipped() {
        simulate("_schemas", () -> {
            world.world.node(1).data().leaveFree(World.FLOOR_BYTES / 2);
            world.run(15_000);
            assertThat(codes(failOver().notices())).doesNotContain(StatusCode.REGISTRY_NOT_READY);
            assertThat(ids()).containsExactly(1L, 10_001L);
        });
    }

    @Test
    void aKillAtAnyStepSkipsTheIdsOnce() {
        CrashPoint.sweep((simulated, crash) -> {
            mirror(simulated, "_schemas");
            world.source.stopAll();
            crash.during(
                    () -> ok(world.operator.stop("all")),
                    () -> Stops.all(world, Phase.STOPPED),
                    world.random.nextBoolean());
            assertThat(codes(ok(world.operator.stop("all")).notices())).doesNotContain(StatusCode.REGISTRY_NOT_READY);
            assertThat(ids()).containsExactly(1L, 10_001L);
        });
    }

    @Test
    void aLeaderThatFailsDuringTheStopLeavesEqualReplicasWithOneSkip() {
        MirrorWorld.simulate(3, 3, Map.of("mirror.state.topic.num.partitions", "1"), simulated -> {
            mirror(simulated, "_schemas");
            world.source.stopAll();
            world.world.nodes().forEach(node -> node.data().slow(20));
            world.operator.async(() -> world.operator.stop("all"));
            world.await(
                    "the skip",
                    () -> world.log("_schemas", 0).end() > 1
                            && !world.log("_schemas", 0)
                                    .batches()
                                    .lastEntry()
                                    .getValue()
                                    .header()
                                    .isControlBatch());
            Node former = world.failOver("_schemas", 0);
            world.await("the stop", () -> Stops.all(world, Phase.STOPPED));
            former.start();
            world.restartAll();
            register("refunds");
            assertThat(ids()).containsExactly(1L, 10_001L, 10_002L);
        });
    }

    @Test
    void aRestoreRemovesTheSkipAsIfNobodyHadWritten() {
        simulate("_schemas", () -> {
            failOver();
            assertThat(codes(ok(world.operator.restore("all")))).doesNotContain(StatusCode.RESTORE_RECOPIES);
            world.awaitEqual();
            assertThat(ids()).containsExactly(1L, 2L);

            ok(world.operator.stop("all"));
            assertThat(ids()).containsExactly(1L, 2L, 10_002L);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTopicWithOtherRecordsGetsNoSchema(boolean empty) {
        simulate("store", () -> {
            world.source.configs.put("my-schemas", Map.of("cleanup.policy", "compact"));
            world.source.create("my-schemas", 1);
            SimpleRecord other = new SimpleRecord(world.source.env.wallMs(), new byte[1], new byte[1]);
            world.source.log("store", 0).put(other);
            if (!empty) {
                world.source.log("my-schemas", 0).put(other);
            }
            world.awaitEqual();
            ok(world.operator.stop("all"));
            for (String topic : List.of("store", "my-schemas")) {
                assertThat(endOffset(new TopicPartition(topic, 0))).isEqualTo(world.source.log(topic, 0).end + 1);
            }
        });
    }

    @Test
    void aFailoverThatCannotSkipTheIdsFinishesAndSaysSo() {
        simulate("_schemas", () -> {
            world.source.log("_schemas", 0).put(schema("last", Integer.MAX_VALUE - 5));
            world.awaitEqual();
            assertThat(failOver().notices()).contains(RegistryTopics.notReady("_schemas", false));
            assertThat(ids()).hasSize(2);
            assertThat(world.operator
                            .cli("mirrors", "receipt", MirrorWorld.MIRROR)
                            .err())
                    .contains("`kagami topics skip-schema-ids --topic _schemas --bootstrap-server ");
        });
    }

    @Test
    void anAppendOfAnotherTopicWarnsUntilTheSchemasAreSalvaged() {
        simulate("_schemas", () -> {
            failOver();
            MirrorTopicsRequest preview = new MirrorTopicsRequest(
                    MirrorWorld.MIRROR, List.of("payments"), List.of(), List.of("append", "dry-run"));
            world.await(
                    "the warning",
                    () -> codes(world.operator.command(PrivateApi.SALVAGE_MIRROR_TOPICS, preview))
                            .contains(StatusCode.REGISTRY_TAIL));
            assertThat(world.operator
                            .cli(
                                    "mirrors",
                                    "salvage",
                                    MirrorWorld.MIRROR,
                                    "--topics",
                                    "payments",
                                    "--append",
                                    "--dry-run")
                            .toString())
                    .contains("--topics _schemas");

            assertThat(salvageSchemas().exitCode()).isZero();
            assertThat(codes(ok(world.operator.command(PrivateApi.SALVAGE_MIRROR_TOPICS, preview))))
                    .doesNotContain(StatusCode.REGISTRY_TAIL);
        });
    }

    @Test
    void aReusedIdStopsTheSalvageBeforeAnyTopicChanges() {
        simulate("_schemas", () -> {
            failOver();
            register("refunds", 2);
            TopicPartition payments = new TopicPartition("payments", 0);
            long endOffset = endOffset(payments);

            CliResult all = world.operator.cli("mirrors", "salvage", MirrorWorld.MIRROR, "--topics", "all", "--append");
            assertThat(all.exitCode()).isEqualTo(1);
            assertThat(append().topics())
                    .hasSize(2)
                    .allMatch(topic -> topic.causes().contains(StatusCode.REGISTRY_TAIL.of("topic", "_schemas")));
            assertThat(salvageSchemas().exitCode()).isEqualTo(1);
            assertThat(ids()).containsExactly(1L, 10_001L, 2L);
            assertThat(endOffset(payments)).isEqualTo(endOffset);
        });
    }

    @Test
    void schemasAreNotAppendedUncheckedWhateverTheTopicIsCalled() {
        simulate("store", () -> {
            assertThat(codes(failOver().notices())).doesNotContain(StatusCode.REGISTRY_NOT_READY);
            register("refunds", 2);
            world.await("the append is refused", () -> codes(append()).contains(StatusCode.TAIL_NOT_SAVED));
            assertThat(salvageSchemas().exitCode()).isEqualTo(1);
            assertThat(ids()).containsExactly(1L, 10_001L, 2L);
        });
    }

    /** Karapace is ready only when it has read a record at the last offset. */
    @Test
    void thePrintedCommandPutsARecordAfterTheControlRecordOfADrain() {
        simulate("_schemas", () -> {
            assertThat(ok(world.operator.drain("all", 60_000)).notices())
                    .filteredOn(notice -> notice.is(StatusCode.REGISTRY_NOT_READY))
                    .map(Consequence::of)
                    .containsOnly(Consequence.DIFFERS);
            assertThat(records()).extracting(Record::offset).doesNotContain(endOffset(schemas) - 1);
            assertThat(skipIds().exitCode()).isZero();
            assertThat(records()).extracting(Record::offset).contains(endOffset(schemas) - 1);
        });
    }

    @Test
    void aRegistryOnTheStandbyIsToldToWaitAndNotToStopTheMirror() {
        simulate("_schemas", () -> {
            CliResult write = skipIds();
            assertThat(write.exitCode()).isEqualTo(1);
            assertThat(write.err()).contains("Start a schema registry on this cluster only after a failover");
            world.assertEqual();
        });
    }
}
