package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.records.RegistryTopics;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.Records;
import io.kagami.sim.mirror.Operator.CliResult;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** A registry that issues its highest ID plus one. The source gives ID 2 to a schema that is not mirrored. */
class SchemaRegistryTest {
    private MirrorWorld world;
    private TopicPartition schemas;

    private void simulate(String topic, Runnable scenario) {
        MirrorWorld.simulate(1, 1, Map.of(), simulated -> {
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
            scenario.run();
        });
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
        long id = ids().stream().reduce(0L, Math::max) + 1;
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

    @Test
    void thePrintedCommandSkipsTheLostIdsSoThatTheirSchemasCanReturn() {
        simulate("prod.schemas", () -> {
            assertThat(world.operator.stop("all", Permit.DRY_RUN).notices())
                    .contains(RegistryTopics.notReady("prod.schemas", false));
            assertThat(failOver().notices())
                    .filteredOn(notice -> notice.is(StatusCode.REGISTRY_NOT_READY))
                    .containsExactly(RegistryTopics.notReady("prod.schemas", false));
            assertThat(world.operator.receipts())
                    .filteredOn(receipt -> receipt.differenceCodes().stream()
                            .anyMatch(code -> code.code().equals(StatusCode.REGISTRY_NOT_READY.name())))
                    .extracting(Receipt::topic)
                    .containsExactly("prod.schemas");
            assertThat(world.operator
                            .cli("mirrors", "receipt", MirrorWorld.MIRROR)
                            .err())
                    .contains("`kagami topics skip-schema-ids --topic prod.schemas --bootstrap-server ");

            assertThat(skipIds().exitCode()).isZero();
            register("refunds");
            assertThat(salvageSchemas().exitCode()).isZero();
            assertThat(ids()).containsExactly(1L, 10_001L, 10_002L, 2L);
            assertThat(codes(ok(append()))).contains(StatusCode.TAIL_APPENDED);
        });
    }

    @Test
    void anAppendOfAnotherTopicWarnsUntilTheSchemasAreSalvaged() {
        simulate("_schemas", () -> {
            failOver();
            MirrorTopicsRequest preview = new MirrorTopicsRequest(
                    MirrorWorld.MIRROR, List.of("payments"), List.of(), List.of("append", "dry-run"));
            world.await("the warning", () -> codes(world.operator.command(PrivateApi.SALVAGE_MIRROR_TOPICS, preview))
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
            register("refunds");
            TopicPartition payments = new TopicPartition("payments", 0);
            long endOffset = endOffset(payments);

            CliResult all = world.operator.cli("mirrors", "salvage", MirrorWorld.MIRROR, "--topics", "all", "--append");
            assertThat(all.exitCode()).isEqualTo(1);
            assertThat(append().topics()).hasSize(2).allMatch(topic -> topic.causes()
                    .contains(StatusCode.REGISTRY_TAIL.of("_schemas")));
            assertThat(salvageSchemas().exitCode()).isEqualTo(1);
            assertThat(ids()).containsExactly(1L, 2L);
            assertThat(endOffset(payments)).isEqualTo(endOffset);
        });
    }

    @Test
    void schemasAreNotAppendedUncheckedWhateverTheTopicIsCalled() {
        simulate("store", () -> {
            assertThat(codes(failOver().notices())).doesNotContain(StatusCode.REGISTRY_NOT_READY);
            register("refunds");
            world.await("the append is refused", () -> codes(append()).contains(StatusCode.TAIL_NOT_SAVED));
            assertThat(salvageSchemas().exitCode()).isEqualTo(1);
            assertThat(ids()).containsExactly(1L, 2L);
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
