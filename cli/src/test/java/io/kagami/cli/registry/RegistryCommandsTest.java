package io.kagami.cli.registry;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.FakePartitions;
import io.kagami.cli.ShellRun;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code topics skip-schema-ids}, and {@code salvage produce} with a registry's records. */
class RegistryCommandsTest {
    private final FakePartitions topic = new FakePartitions(1);
    private final ShellRun shell = new ShellRun(topic);

    @TempDir
    Path dir;

    private record Entry(String key, String value) {}

    private static Entry tombstone(String subject, int version) {
        return new Entry(
                "{\"keytype\":\"SCHEMA\",\"subject\":\"" + subject + "\",\"version\":" + version + ",\"magic\":1}",
                null);
    }

    private static Entry schema(String subject, int version, int id, String type, String... referenced) {
        List<?> references = Stream.of(referenced)
                .map(name -> Map.of("name", name, "subject", name, "version", 1))
                .toList();
        return new Entry(
                tombstone(subject, version).key(),
                JsonText.write(Map.of(
                        "subject", subject, "version", version, "id", id, "schema", type, "references", references)));
    }

    private static ByteBuffer batch(long offset, Entry... entries) {
        BatchBuilder batch = new BatchBuilder(Codec.NONE).baseOffset(offset);
        for (Entry entry : entries) {
            batch.append(
                    1,
                    UTF_8.encode(entry.key()),
                    entry.value() == null ? null : UTF_8.encode(entry.value()),
                    List.of());
        }
        return batch.build();
    }

    private void store(Entry... entries) {
        topic.append(batch(topic.stored.size(), entries));
    }

    private int skip(String... more) {
        return shell.run(
                Stream.concat(Stream.of("topics", "skip-schema-ids", "--topic", "t", "--json"), Stream.of(more))
                        .toArray(String[]::new));
    }

    private Object nextIds() {
        return ((Map<?, ?>) JsonText.read(shell.out())).get("nextIds");
    }

    private void save(Entry... entries) throws IOException {
        ByteBuffer batch = batch(100, entries);
        byte[] bytes = new byte[batch.remaining()];
        batch.get(bytes);
        Files.write(Files.createDirectories(dir.resolve("t-0")).resolve("tail.batches"), bytes);
    }

    private int produce(String... more) {
        String file = dir.resolve("t-0/tail.batches").toString();
        return shell.run(Stream.concat(Stream.of("salvage", "produce", file, "--topic", "t", "--json"), Stream.of(more))
                .toArray(String[]::new));
    }

    private Object reported(String key) {
        return ((Map<?, ?>) ((List<?>) JsonText.read(shell.out())).get(0)).get(key);
    }

    @Test
    void aNamedContextSkipsAlthoughAllItsSchemasAreLost() {
        store(schema("a", 1, 7, "int"));
        assertThat(skip()).isZero();
        assertThat(skip("--context", ".eu,us")).isZero();
        assertThat(nextIds()).isEqualTo(Map.of("", 20_008L, ":.eu:", 10_001L, ":.us:", 10_001L));

        int stored = topic.stored.size();
        assertThat(skip("--context", "eu")).isZero();
        assertThat(skip("--context", ":.eu:")).isEqualTo(2);
        assertThat(topic.stored).hasSize(stored);
    }

    @Test
    void eachContextSkipsFromItsHighestIdEvenIfThatIsDeleted() {
        store(schema("a", 1, 7, "int"), tombstone("a", 1), schema("b", 1, 2, "long"), schema(":.eu:a", 1, 3, "int"));
        assertThat(skip("--dry-run")).isZero();
        assertThat(topic.stored).hasSize(4);

        assertThat(skip()).isZero();
        assertThat(nextIds()).isEqualTo(Map.of("", 10_008L, ":.eu:", 10_004L));
        assertThat(topic.stored.subList(4, topic.stored.size()))
                .satisfiesExactly(
                        first -> assertThat(first)
                                .contains("{\"keytype\":\"SCHEMA\",\"subject\":\"kagami-skipped-ids\",\"version\":")
                                .contains("\"id\":10007,", "\"deleted\":true"),
                        second -> assertThat(second).contains(":.eu:kagami-skipped-ids", "\"id\":10003,"));
    }

    @Test
    void aRepeatSkipsOnlyAfterAnotherFailoverOrWithACount() {
        store(schema("a", 1, 1, "int"));
        assertThat(skip()).isZero();
        assertThat(skip()).isZero();
        assertThat(nextIds()).isEqualTo(Map.of("", 10_002L));
        assertThat(topic.stored).hasSize(2);

        topic.append(BatchBuilder.endTxnMarker(2, 1, 0, 9, (short) 0, false, 0));
        assertThat(skip()).isZero();
        assertThat(nextIds()).isEqualTo(Map.of("", 20_002L));
        assertThat(skip("--count", "5")).isZero();
        assertThat(nextIds()).isEqualTo(Map.of("", 20_007L));
    }

    @Test
    void nothingIsWrittenToAnotherKindOfTopicOrBeyondTheLastId() {
        assertThat(skip()).isEqualTo(1);
        store(new Entry("{\"order\":1}", "x"), new Entry("{broken", "x"));
        assertThat(skip()).isEqualTo(1);
        store(schema("a", 1, Integer.MAX_VALUE - 10_000, "int"));
        assertThat(skip()).isEqualTo(1);
        assertThat(skip("--count", "0")).isEqualTo(2);
        assertThat(topic.stored).hasSize(3);
    }

    @Test
    void lostSchemasReturnIfTheirIdsAndVersionsAreFreeOrEqual() throws IOException {
        store(schema("a", 1, 1, "int"), schema("same", 1, 2, "long"), schema(":.eu:b", 1, 3, "float"));
        save(schema("same", 1, 2, "long"), schema("b", 1, 3, "bytes"), tombstone("a", 1), schema("a", 1, 4, "null"));
        assertThat(produce("--yes")).isZero();
        assertThat(reported("written")).isEqualTo(4L);
        assertThat(produce("--yes")).isZero();
        assertThat(reported("written")).isEqualTo(0L);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
            'deleted': false                                          | 'schemaType': 'JSON'                                       | 1
            'deleted': false                                          | 'schemaType': 'AVRO', 'references': [], 'ruleSet': null    | 0
            'metadata': {'properties': {'a': '1'}}                    | 'metadata': {'properties': {'a': '2'}}                     | 1
            'metadata': {'properties': {'a': 'x'}, 'sensitive': ['a']} | 'metadata': {'properties': {'a': 'y'}, 'sensitive': ['a']} | 0
            'deleted': false                                          | 'ruleSet': {'domainRules': [{'name': 'encrypt'}]}          | 1
            'ruleSet': {'domainRules': [{'name': 'a'}]}               | 'ruleSet': {'domainRules': [{'name': 'a', 'disabled': false}]} | 0
            'references': [{'name': 'a', 'subject': 's', 'version': 1}] | 'references': [{'name': 'b', 'subject': 's', 'version': 1}] | 1
            """)
    void theSameTextCanBeAnotherSchema(String stored, String lost, int exitCode) throws IOException {
        String value = "{'id': 1, 'schema': 'text', %s}";
        store(new Entry(tombstone("a", 1).key(), value.formatted(stored).replace('\'', '"')));
        save(new Entry(tombstone("b", 1).key(), value.formatted(lost).replace('\'', '"')));
        assertThat(produce("--yes")).isEqualTo(exitCode);
        assertThat(topic.stored).hasSize(2 - exitCode);
    }

    @Test
    void anIdOrAVersionNeverGetsASecondMeaning() throws IOException {
        store(schema("refunds", 1, 3, "boolean"), schema("orders", 1, 50, "int"));
        save(
                schema("payments", 1, 3, "long"),
                schema("orders", 1, 4, "bytes"),
                schema("invoices", 1, 5, "record", "orders"),
                new Entry("{\"keytype\":\"DELETE_SUBJECT\",\"subject\":\"orders\",\"magic\":0}", "{\"version\":1}"),
                tombstone("orders", 1),
                schema("free", 1, 6, "float"));
        assertThat(produce()).isEqualTo(1);
        assertThat(produce("--yes")).isEqualTo(1);
        assertThat(reported("schemaConflicts")).isEqualTo(5L);
        assertThat(shell.err()).contains(": 3, 4, 5.");
        assertThat(topic.stored).hasSize(2);

        assertThat(produce("--yes", "--skip-schema-conflicts")).isZero();
        assertThat(topic.stored).hasSize(3).last().asString().contains("\"free\"");
        assertThat(produce("--yes")).isEqualTo(1);
        assertThat(reported("schemaConflicts")).isEqualTo(5L);
    }

    @Test
    void schemasThatCannotBeComparedAreNotProduced() throws IOException {
        store(schema("a", 1, 1, "int"));
        save(schema("b", 1, 2, "long"));
        topic.deniesReads = true;
        assertThat(produce("--yes", "--skip-schema-conflicts")).isEqualTo(1);
        assertThat(topic.stored).hasSize(1);
    }
}
