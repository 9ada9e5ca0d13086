package io.kagami.cli.salvage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.FakePartitions;
import io.kagami.cli.FakePartitions.Next;
import io.kagami.cli.ShellRun;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordHeader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SalvageProduceCommandTest {
    private final FakePartitions partitions = new FakePartitions(2);
    private final ShellRun shell = new ShellRun(partitions);

    @TempDir
    Path dir;

    private Path file;
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    private static ByteBuffer utf8(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    private void add(ByteBuffer batch) {
        byte[] copy = new byte[batch.remaining()];
        batch.get(copy);
        bytes.writeBytes(copy);
    }

    /** @param producer of a transaction; 0 for none */
    private void records(long offset, int producer, String... values) {
        BatchBuilder batch = new BatchBuilder(producer % 2 == 0 ? Codec.NONE : Codec.GZIP).baseOffset(offset);
        if (producer > 0) {
            batch.producer(producer, (short) 0, 0).transactional();
        }
        for (String value : values) {
            batch.append(1_000 + offset, null, utf8(value), List.of());
        }
        add(batch.build());
    }

    private void end(long offset, int producer, boolean commit) {
        add(BatchBuilder.endTxnMarker(offset, 1, 0, producer, (short) 0, commit, 0));
    }

    @BeforeEach
    void writeAFile() throws IOException {
        end(9, 5, true); // of a transaction that began before the cut
        add(new BatchBuilder(Codec.LZ4)
                .baseOffset(10)
                .append(1_010, utf8("k"), null, List.of(new RecordHeader("h", utf8("x"))))
                .build());
        records(11, 1, "aborted", "aborted");
        records(13, 2, "committed");
        end(14, 1, false);
        records(15, 1, "committed later");
        records(16, 3, "open");
        end(17, 2, true);
        records(18, 0, "a", "b");
        end(20, 1, true);
        file = dir.resolve("salvage/orders-1/AAAAAAAAAAEAAAAAAAAAAg-9-21.batches");
        Files.createDirectories(file.getParent());
        Files.write(file, bytes.toByteArray());
    }

    private int produce(String... more) {
        List<String> args = new java.util.ArrayList<>(List.of("salvage", "produce", file.toString(), "--topic", "t"));
        args.addAll(List.of(more));
        return shell.run(args.toArray(String[]::new));
    }

    @Test
    void withoutYesItOnlySaysWhatItWouldDo() {
        assertThat(produce()).isZero();
        assertThat(partitions.stored).isEmpty();
        assertThat(shell.out())
                .contains("5 records for t-1", "offsets 10 to 19", "1970-01-01T00:00:01.010Z")
                .contains(
                        "skipped: 4 control records, 2 records of aborted transactions, 1 record of open transactions");
        assertThat(shell.err()).contains("Nothing was written");
    }

    @Test
    void whatWasCommittedIsWrittenWithKeysHeadersAndTimes() {
        assertThat(produce("--yes")).isZero();
        assertThat(partitions.stored)
                .containsExactly(
                        "1 1010 k=null h:x",
                        "1 1013 null=committed",
                        "1 1015 null=committed later",
                        "1 1018 null=a",
                        "1 1018 null=b");
        assertThat(shell.out()).contains("Wrote 5 records to t-1 at offsets 0 to 4.");
        assertThat(shell.err()).isEmpty();
        assertThat(produce("--yes", "--partition", "0", "--from-offset", "18")).isZero();
        assertThat(partitions.stored).hasSize(7).last().isEqualTo("0 1018 null=b");
    }

    @Test
    void aRangeEndsBeforeItsToOffsetAndKeepsATransactionThatCommitsLater() {
        assertThat(produce("--yes", "--from-offset", "13", "--to-offset", "13")).isEqualTo(2);
        assertThat(produce("--yes", "--from-offset", "11", "--to-offset", "14")).isZero();
        assertThat(partitions.stored).containsExactly("1 1013 null=committed");
        assertThat(produce("--yes", "--from-offset", "14", "--to-offset", "18")).isZero();
        assertThat(partitions.stored).hasSize(2).last().isEqualTo("1 1015 null=committed later");
    }

    @Test
    void jsonReportsADryRunAWriteAndAFailure() {
        assertThat(produce("--json")).isZero();
        assertThat(shell.out()).startsWith("[").contains("\"records\": 5", "\"dryRun\": true", "\"written\": 0");
        assertThat(partitions.stored).isEmpty();
        assertThat(produce("--json", "--yes")).isZero();
        assertThat(shell.out()).startsWith("[").endsWith("]\n").contains("\"written\": 5", "\"lastOffset\": 4");
        partitions.recordsMax = 0;
        assertThat(produce("--json", "--yes", "--partition", "0")).isEqualTo(1);
        assertThat(shell.out()).contains("\"dryRun\": false", "\"written\": 0");
    }

    @Test
    void anAnswerThatGotLostLeavesNoRecordTwice() {
        partitions.next.add(Next.LOSE_ANSWER);
        partitions.next.add(Next.REFUSE_CONNECTION);
        assertThat(produce("--yes")).isZero();
        assertThat(partitions.stored).hasSize(5);
        assertThat(shell.err()).as("no word of replaced times").isEmpty();
    }

    private Path journal() throws IOException {
        try (Stream<Path> files = Files.list(file.getParent())) {
            return files.filter(each -> !each.toString().endsWith(".batches"))
                    .findAny()
                    .orElseThrow();
        }
    }

    private void interruptAt(int batch, Next how) {
        partitions.next.addAll(Collections.nCopies(batch, "all is well"));
        partitions.next.add(how);
        int exitCode = produce("--yes");
        assertThat(Thread.interrupted()).isTrue();
        assertThat(exitCode).isEqualTo(1);
    }

    @Test
    void aRepeatAndAnOverlappingFileWriteOnlyNewRecords() throws IOException {
        assertThat(produce("--yes")).isZero();
        assertThat(produce("--json")).isZero();
        assertThat(shell.out()).contains("\"alreadyWritten\": 5");
        assertThat(produce("--yes")).isZero();
        assertThat(partitions.stored).hasSize(5);

        bytes.reset();
        records(18, 0, "a", "replaces b", "a");
        file = Files.write(file.resolveSibling("later.batches"), bytes.toByteArray());
        assertThat(produce("--yes")).isZero();
        assertThat(partitions.stored).hasSize(7).endsWith("1 1018 null=replaces b", "1 1018 null=a");
    }

    @ParameterizedTest
    @CsvSource({
        "0, INTERRUPT_STORED",
        "0, INTERRUPT_UNSTORED",
        "3, INTERRUPT_UNSTORED",
        "4, INTERRUPT_STORED",
        "5, INTERRUPT_UNSTORED",
        "5, INTERRUPT_STORED"
    })
    void anInterruptedRunIsCompletedAlsoWithinADividedBatch(int batch, Next how) {
        partitions.recordsMax = 1;
        partitions.forgetsProducers = true;
        interruptAt(batch, how);

        assertThat(produce("--yes")).isZero();
        assertThat(partitions.stored).hasSize(5).doesNotHaveDuplicates().isSorted();
    }

    @Test
    void aWriteThatIsNotReplicatedYetIsNeitherRepeatedNorCounted() {
        interruptAt(1, Next.INTERRUPT_STORED);
        partitions.unreplicated = 1;
        assertThat(produce("--yes")).isEqualTo(1);
        assertThat(partitions.stored).hasSize(2);

        partitions.unreplicated = 0;
        assertThat(produce("--yes")).isZero();
        assertThat(partitions.stored).hasSize(5).doesNotHaveDuplicates();
    }

    @Test
    void aTornJournalIsContinuedAndACorruptOneIsRefused() throws IOException {
        interruptAt(2, Next.INTERRUPT_UNSTORED);
        byte[] written = Files.readAllBytes(journal());
        Files.write(journal(), Arrays.copyOf(written, written.length - 3));
        assertThat(produce("--yes")).isZero();

        written[3] ^= 1;
        Files.write(journal(), written);
        assertThat(produce("--yes")).isEqualTo(1);
        assertThat(partitions.stored).hasSize(5).doesNotHaveDuplicates();
    }

    @Test
    void batchesThatAreTooLargeAreDivided() {
        partitions.recordsMax = 1;
        assertThat(produce("--yes")).isZero();
        assertThat(partitions.stored).hasSize(5);
        partitions.recordsMax = 0;
        assertThat(produce("--yes", "--partition", "0")).isEqualTo(1);
        assertThat(shell.err())
                .contains("MESSAGE_TOO_LARGE", "the record at salvaged offset 10", "resume with --from-offset 10");
    }

    @Test
    void aRefusalNamesTheRecordAndWhereToGoOn() {
        PartitionProduceResponse refusal = new PartitionProduceResponse()
                .setErrorCode((short) 87)
                .setErrorMessage("One or more records have been rejected")
                .setRecordErrors(List.of(
                        new BatchIndexAndErrorMessage().setBatchIndex(1).setBatchIndexErrorMessage("it has no key")));
        partitions.next.add("all is well");
        partitions.next.add("all is well");
        partitions.next.add("all is well");
        partitions.next.add(refusal);
        assertThat(produce("--yes")).isEqualTo(1);
        assertThat(partitions.stored).hasSize(3);
        assertThat(shell.err())
                .contains(
                        "t-1 rejected the batch: One or more records have been rejected (INVALID_RECORD): it has no key.")
                .contains("the record at salvaged offset 19. 3 records of " + file)
                .contains("resume with --from-offset 18.")
                .doesNotContain("may have been");
    }

    @Test
    void whatCannotBeDoneIsSaidBeforeAnythingIsWritten() throws IOException {
        assertThat(produce("--partition", "2", "--yes")).isEqualTo(1);
        assertThat(shell.err()).contains("has 2 partitions", "--partition");
        assertThat(shell.run("salvage", "produce", file.toString(), "--topic", "u", "--yes"))
                .isEqualTo(1);
        assertThat(shell.err()).contains("There is no topic u");
        Path loose = dir.resolve("loose.batches");
        Files.copy(file, loose);
        assertThat(shell.run("salvage", "produce", loose.toString(), "--topic", "t", "--yes"))
                .isEqualTo(2);
        assertThat(shell.err()).contains("--partition N");
        byte[] torn = Arrays.copyOf(bytes.toByteArray(), bytes.size() - 3);
        Files.write(file, torn);
        assertThat(produce("--yes")).isEqualTo(1);
        assertThat(shell.err()).contains("is incomplete");
        assertThat(partitions.stored).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "AAAAAAAAAAEAAAAAAAAAAg-0-13, 0, abc",
        "AAAAAAAAAAEAAAAAAAAAAg-0-13, 11, bc",
        "AAAAAAAAAAEAAAAAAA-1-2-11-13-1234567890123456, 0, bc",
        "AAAAAAAAAAEAAAAAAAAAAg-12-16-handover7, 0, cde",
        "AAAAAAAAAAEAAAAAAAAAAg-10-16-tailbackup, 0, ''",
        "orders-2027-11-12, 0, abcde"
    })
    void onlyTheNamedRangeIsCountedAndWritten(String name, String fromOffset, String expected) throws IOException {
        bytes.reset();
        records(10, 1, "a", "b", "c", "d", "e");
        end(15, 1, true);
        file = Files.write(file.resolveSibling(name + ".batches"), bytes.toByteArray());

        assertThat(produce("--json", "--from-offset", fromOffset)).isZero();
        assertThat(shell.out()).contains("\"records\": " + expected.length() + ",");
        assertThat(produce("--yes", "--from-offset", fromOffset)).isZero();
        assertThat(String.join("", partitions.stored).replace("1 1010 null=", ""))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"0-12, 2", "11-14, 3", "500-510, 3"})
    void aSingleBatchIsWrittenWholeOnlyIfItsOffsetIsWrong(String range, int expected) throws IOException {
        bytes.reset();
        records(10, 0, "a", "b", "c");
        file = Files.write(file.resolveSibling("AAAAAAAAAAEAAAAAAAAAAg-" + range + ".batches"), bytes.toByteArray());
        assertThat(produce("--yes")).isZero();
        assertThat(partitions.stored).hasSize(expected);
    }
}
