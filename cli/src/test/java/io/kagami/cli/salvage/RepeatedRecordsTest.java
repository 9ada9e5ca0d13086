package io.kagami.cli.salvage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.FakePartitions;
import io.kagami.cli.ShellRun;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.PlainBatches;
import io.kagami.protocol.records.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code salvage produce} to the topic that the file came from. */
class RepeatedRecordsTest {
    private static final long PRODUCER = 1;
    private static final String CONSISTENT = "{\"mirror\":\"m\",\"topic\":\"t\",\"groups\":[],\"cut\":{}}";
    private static final String ORDINARY = "{\"mirror\":\"m\",\"topic\":\"t\",\"groups\":[]}";
    private static final String INPUT = "{\"mirror\":\"m\",\"topic\":\"in\",\"groups\":[{\"group\":\"job\"}]}";

    private final FakePartitions topic = new FakePartitions(1);
    private final ShellRun shell = new ShellRun(topic);

    @TempDir
    Path dir;

    private Path file;

    private static ByteBuffer plain(long offset, String value) {
        return batch(offset, value, new BatchBuilder(Codec.NONE));
    }

    private static ByteBuffer transactional(long offset, String value) {
        return batch(
                offset,
                value,
                new BatchBuilder(Codec.NONE).producer(PRODUCER, (short) 0, 0).transactional());
    }

    private static ByteBuffer batch(long offset, String value, BatchBuilder builder) {
        return builder.baseOffset(offset)
                .append(1, null, UTF_8.encode(value), List.of())
                .build();
    }

    private static ByteBuffer inTail(ByteBuffer batch) {
        return PlainBatches.committed(RecordBatches.of(batch).get(0));
    }

    private static ByteBuffer commit(long offset) {
        return BatchBuilder.endTxnMarker(offset, 1, 0, PRODUCER, (short) 0, true, 0);
    }

    private void save(String log, String suffix, ByteBuffer... batches) throws IOException {
        file = Files.createDirectories(dir.resolve(log)).resolve("AAAAAAAAAAEAAAAAAAAAAg-0-100" + suffix + ".batches");
        try (FileChannel out = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            out.write(batches);
        }
    }

    private int produce(String... options) {
        return shell.run(
                Stream.concat(Stream.of("salvage", "produce", file.toString(), "--topic=t"), Stream.of(options))
                        .toArray(String[]::new));
    }

    private List<String> values() {
        return topic.stored.stream()
                .map(line -> line.substring(line.indexOf('=') + 1))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void transactionsNeedAFlagAfterAConsistentFailover(boolean tail) throws IOException {
        ByteBuffer result = transactional(10, "result");
        save("t-0", "", tail ? inTail(result) : result, plain(11, "plain"), commit(12));
        topic.receipts = List.of(CONSISTENT);

        assertThat(produce()).as("a dry run").isEqualTo(1);
        assertThat(produce("--yes")).isEqualTo(1);
        assertThat(values()).isEmpty();

        assertThat(produce("--yes", "--transactions=skip", "--json")).isZero();
        assertThat(shell.out()).contains("\"skippedTransactional\": 1", "\"written\": 1");
        assertThat(values()).containsExactly("plain");

        assertThat(produce("--yes", "--transactions=append")).isZero();
        assertThat(produce("--yes")).as("nothing is left to decide").isZero();
        assertThat(values()).containsExactly("plain", "result");
    }

    @Test
    void afterAnotherStopTheyNeedItOnlyIfTheMirrorHasGroups() throws IOException {
        save("t-0", "", inTail(transactional(10, "result")));
        topic.receipts = List.of(CONSISTENT, ORDINARY);
        assertThat(produce()).isZero();
        topic.receipts = List.of(ORDINARY, INPUT);
        assertThat(produce()).isEqualTo(1);

        save("other-0", "", inTail(transactional(10, "result")));
        assertThat(produce()).as("to another topic").isZero();
    }

    @Test
    void withoutAReceiptTheyNeedItUnlessTheTopicHasDeletedThem() throws IOException {
        topic.append(plain(0, "first"));
        save("t-0", "", transactional(0, "result"), commit(1));
        assertThat(produce()).isEqualTo(1);
        topic.startOffset = 1;
        assertThat(produce()).isZero();

        save("t-0", "-0123456789abcdef", inTail(transactional(0, "of another log")));
        assertThat(produce()).isEqualTo(1);
    }

    @Test
    void recordsThatTheTopicHasCommittedAtTheirOffsetsAreSkipped() throws IOException {
        topic.append(plain(0, "copied again"));
        topic.append(plain(1, "of the source"));
        topic.append(transactional(2, "aborted by the stop"));
        topic.aborted.add(new AbortedTransaction().setProducerId(PRODUCER).setFirstOffset(2));
        save(
                "t-0",
                "",
                plain(0, "copied again"),
                plain(1, "replaced"),
                inTail(transactional(2, "aborted by the stop")));

        topic.receipts = List.of(ORDINARY);
        topic.deniesReads = true;
        assertThat(produce("--json")).isZero();
        assertThat(shell.out()).contains("\"alreadyPresent\": 0");
        assertThat(shell.err()).contains("Warning");

        topic.deniesReads = false;
        assertThat(produce("--yes", "--json")).isZero();
        assertThat(shell.out()).contains("\"alreadyPresent\": 1");
        assertThat(values().subList(3, values().size())).containsExactly("replaced", "aborted by the stop");
    }

    @Test
    void anAppendedRecordIsNotTakenForAnEqualOneAtThatOffset() throws IOException {
        topic.append(plain(0, "other"));
        save("t-0", "", plain(0, "equal"));
        assertThat(produce("--yes")).isZero();
        save("t-0", "-0123456789abcdef", plain(1, "equal"));
        assertThat(produce("--yes")).isZero();
        assertThat(values()).containsExactly("other", "equal", "equal");
    }

    /** The copy ends after {@code copied} records, and compaction has removed the first. */
    @ParameterizedTest
    @ValueSource(ints = {0, 2, 3})
    void recordsThatACopyOfTheTopicHasAreSkipped(int copied) throws IOException {
        List<String> salvaged = List.of("a", "b", "c");
        save("t-0", "", plain(10, "a"), plain(11, "b"), plain(12, "c"));
        assertThat(produce("--yes")).isZero();

        FakePartitions copy = new FakePartitions(1);
        copy.clusterId = "recovered";
        for (int offset = 0; offset < copied; offset++) {
            copy.append(plain(offset, offset == 0 ? "other" : salvaged.get(offset)));
        }
        ShellRun other = new ShellRun(copy);
        for (int run = 0; run < 2; run++) {
            assertThat(other.run("salvage", "produce", file.toString(), "--topic=t", "--yes"))
                    .isZero();
        }
        assertThat(copy.stored.subList(copied, copy.stored.size()))
                .map(line -> line.substring(line.indexOf('=') + 1))
                .isEqualTo(salvaged.subList(copied, 3));
    }

    @Test
    void aJournalOfFormat9StaysInUse() throws IOException {
        Path journal = Files.createFile(dir.resolve(".produced-" + UUID.nameUUIDFromBytes("c/id/t-0".getBytes(UTF_8))));
        assertThat(FileJournals.locate(dir, new JournalNames("c/id", "t-0"), dir.resolve("home")))
                .isEqualTo(journal);
    }

    @Test
    void aCommitAfterDamageDoesNotCoverTheRecordsBeforeIt() throws IOException {
        save("t-0", "-recovery", transactional(10, "its marker is lost"), transactional(12, "committed"), commit(13));
        assertThat(produce("--yes", "--transactions=append")).isZero();
        assertThat(values()).containsExactly("committed");
    }

    @Test
    void anotherClusterGetsNothing() throws IOException {
        save("t-0", "", plain(10, "plain"));
        assertThat(produce("--yes", "--cluster-id=other")).isEqualTo(1);
        assertThat(values()).isEmpty();
        assertThat(produce("--yes", "--cluster-id=c")).isZero();
        assertThat(values()).containsExactly("plain");
    }

    @Test
    void aJournalStaysInTheHomeOnceItsDirectoryWasNotWritable() throws IOException {
        Path files = dir.resolve("t-0");
        Path home = dir.resolve("home");
        Path journal = FileJournals.locate(files, new JournalNames("topic", "t-0"), home);
        assertThat(journal).startsWithRaw(home);
        JournalFile.open(journal, true).close();

        Files.createDirectory(files);
        assertThat(FileJournals.locate(files, new JournalNames("topic", "t-0"), home))
                .isEqualTo(journal);
        assertThat(FileJournals.locate(files, new JournalNames("another topic", "t-0"), home))
                .hasParentRaw(files);
    }
}
