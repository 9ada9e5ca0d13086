package io.kagami.cli.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.FakeLog;
import io.kagami.cli.ShellRun;
import io.kagami.cli.view.ExitCode;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class StorageExportCommandTest {
    @TempDir
    Path output;

    private final FakeLog log = new FakeLog();
    private final ShellRun shell = new ShellRun(log);

    private void append(ByteBuffer batch) {
        log.batches.add(batch);
        log.lastStableOffset = RecordBatches.of(batch).get(0).lastOffset() + 1;
    }

    private static BatchBuilder twoRecords(long offset) {
        return new BatchBuilder(Codec.NONE)
                .baseOffset(offset)
                .leaderEpoch(11)
                .append(1, null, new byte[8])
                .append(2, null, new byte[8]);
    }

    private void plain(long... offsets) {
        LongStream.of(offsets).forEach(offset -> append(twoRecords(offset).build()));
    }

    private void transactional(long offset, long producer) {
        append(twoRecords(offset)
                .producer(producer, (short) 0, 0)
                .transactional()
                .build());
    }

    private void marker(long offset, long producer, boolean commit) {
        append(BatchBuilder.endTxnMarker(offset, 3, 11, producer, (short) 0, commit, 0));
    }

    private void config(String key, String value, int source) {
        log.configs.add(
                new DescribeConfigsResourceResult().setName(key).setValue(value).setConfigSource((byte) source));
    }

    private int export(String topics) {
        return shell.run("storage", "export", output.toString(), "--topics", topics);
    }

    /** Each segment's base offset and the offsets in it. A marker's has an m. */
    private List<String> exportedSegments() throws IOException {
        assertThat(export("t")).as(shell.err()).isZero();
        assertThat(output.toFile().list()).containsExactlyInAnyOrder("partitions", "export.json");
        List<String> segments = new ArrayList<>();
        try (Stream<Path> files = Files.list(output.resolve("partitions/t-0"))) {
            for (Path file : files.sorted().toList()) {
                StringBuilder text =
                        new StringBuilder(file.getFileName().toString().replaceAll("0*(\\d+)\\.log", "$1:"));
                for (BatchView batch : RecordBatches.of(ByteBuffer.wrap(Files.readAllBytes(file)))) {
                    assertThat(batch.valid()).isTrue();
                    batch.forEach(1 << 20, record -> text.append(batch.control() ? " m" : " ")
                            .append(record.offset()));
                }
                segments.add(text.toString());
            }
        }
        return segments;
    }

    private void assertFailsWithoutFiles(String topics) {
        assertThat(export(topics)).isEqualTo(ExitCode.FAILED);
        assertThat(output).isEmptyDirectory();
    }

    @Test
    void onlyCommittedRecordsAreWrittenAndAMarkerKeepsTheEndOffset() throws IOException {
        transactional(0, 7);
        transactional(2, 8);
        plain(4);
        marker(6, 7, false);
        transactional(7, 7);
        marker(9, 8, true);
        marker(10, 7, true);
        log.aborted.add(new AbortedTransaction().setProducerId(7).setFirstOffset(0));
        assertThat(exportedSegments()).containsExactly("0: 2 3 4 5 7 8 m10");
    }

    @Test
    void nothingBeforeTheLogStartOrAfterTheInitialEndIsWritten() throws IOException {
        plain(0, 2, 8);
        log.startOffset = 1;
        log.lastStableOffset = 8;
        assertThat(exportedSegments()).containsExactly("1: 1 2 3 m7");
    }

    @Test
    void anEmptyPartitionKeepsItsOffset() throws IOException {
        log.startOffset = 100_000_000_000L;
        log.lastStableOffset = log.startOffset;
        assertThat(exportedSegments()).containsExactly("100000000000:");
    }

    @Test
    void relativeOffsetsFitAnIndexEntry() throws IOException {
        plain(Integer.MAX_VALUE, 2L * Integer.MAX_VALUE - 1);
        marker(2L * Integer.MAX_VALUE + 1, 7, true);
        assertThat(exportedSegments())
                .containsExactly(
                        "0:", "2147483647: 2147483647 2147483648 4294967293 4294967294", "4294967295: m4294967295");
    }

    @Test
    void segmentsHaveTheTopicsSize() throws IOException {
        plain(0, 2, 4);
        config("segment.bytes", String.valueOf(2 * log.batches.get(0).remaining()), 1);
        assertThat(exportedSegments()).containsExactly("0: 0 1 2 3", "4: 4 5");
    }

    @Test
    void aLeaderChangeAndAnEmptyResponseLoseNothing() throws IOException {
        plain(0, 2, 4);
        log.batchesPerFetch = 1;
        log.onFetch.add(data -> log.leader = 2);
        log.onFetch.add(data -> data.setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code()));
        log.onFetch.add(data -> data.setRecords(null));
        log.onFetch.add(data -> data.setErrorCode(Errors.FENCED_LEADER_EPOCH.code()));
        assertThat(exportedSegments()).containsExactly("0: 0 1 2 3 4 5");
        assertThat(shell.err()).hasLineCount(1).contains("t-0", Errors.FENCED_LEADER_EPOCH.name());
    }

    @Test
    void aPartitionStartsAgainIfRetentionOvertakesIt() throws IOException {
        plain(0, 2, 4);
        log.batchesPerFetch = 1;
        log.onFetch.add(data -> log.startOffset = 4);
        assertThat(exportedSegments()).containsExactly("4: 4 5");
    }

    @Test
    void aPartitionStartsAgainAfterATruncation() throws IOException {
        plain(0, 2);
        log.batchesPerFetch = 1;
        log.onFetch.add(data -> log.batches.remove(0));
        log.onFetch.add(data -> data.divergingEpoch().setEpoch(10));
        assertThat(exportedSegments()).containsExactly("0: 2 3");
    }

    @Test
    void aRecreatedTopicFailsTheExport() {
        plain(0);
        log.onFetch.add(data -> {
            log.topicId = new Uuid(2, 2);
            data.setErrorCode(Errors.UNKNOWN_TOPIC_ID.code());
        });
        assertFailsWithoutFiles("t");
    }

    @Test
    void aMissingAclIsNotRetried() {
        plain(0);
        log.onFetch.add(data -> data.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code()));
        assertFailsWithoutFiles("t");
        assertThat(shell.err()).contains("t-0", Errors.TOPIC_AUTHORIZATION_FAILED.name());
    }

    /** The positions are in the base offset, the attributes and a value. */
    @ParameterizedTest
    @CsvSource({"2, 1", "7, 1", "22, 32", "70, 1"})
    void aDamagedBatchNeverGetsANewCrc(int position, byte value) {
        plain(0, 2);
        log.batches.get(1).put(position, value);
        assertFailsWithoutFiles("t");
        assertThat(shell.err()).contains("t-0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"t,missing", "x.*"})
    void aMissingTopicIsRefused(String topics) {
        assertFailsWithoutFiles(topics);
    }

    @Test
    void aRunningExportLooksIncompleteAndASecondOneLeavesItAlone() throws IOException {
        plain(0);
        log.onFetch.add(data -> {
            assertThat(export("t")).isEqualTo(ExitCode.FAILED);
            assertThat(output.toFile().list()).containsExactly("incomplete");
        });
        assertThat(exportedSegments()).containsExactly("0: 0 1");
        assertThat(export("t")).isEqualTo(ExitCode.FAILED);
    }

    @Test
    void theJsonHasTheOffsetsAndTheConfigsForKafka() throws IOException {
        plain(0);
        marker(2, 7, true);
        config("retention.ms", "5", 5);
        config("max.message.bytes", "6", 4);
        config("segment.ms", "7", 1);
        config("flush.ms", "8", 4);
        config("min.insync.replicas", "2", 1);
        config("segment.index.bytes", "24", 1);
        config("mirror.unclean.leader.election.enable", "true", 1);
        assertThat(shell.run("storage", "export", output.toString(), "--topics", "all", "--json"))
                .isZero();
        assertThat(output.resolve("export.json")).hasContent(shell.out());
        assertThat(shell.out())
                .isEqualToIgnoringWhitespace(
                        """
                {"topics": [{"topic": "t", "configs": {"max.message.bytes": "6", "retention.ms": "5", "segment.ms": "7"},
                  "partitions": [{"partition": 0, "startOffset": 0, "endOffset": 3, "records": 2, "bytes": %d}]}]}
                """
                                .formatted(Files.size(output.resolve("partitions/t-0/00000000000000000000.log"))));
    }

    @Test
    void theHintForAMissingTopicKeepsTheConnectionOptions(@TempDir Path parent) {
        ShellRun run = new ShellRun();
        String output = parent.resolve("export").toString();
        assertThat(run.run("storage", "export", output, "--topics", "missing", "--bootstrap-server", "dr:9093"))
                .isEqualTo(1);
        assertThat(run.err()).contains("kagami topics --list --bootstrap-server dr:9093");
    }
}
