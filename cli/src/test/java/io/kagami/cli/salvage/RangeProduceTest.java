package io.kagami.cli.salvage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.cli.FakePartitions;
import io.kagami.cli.FakePartitions.Next;
import io.kagami.cli.ShellRun;
import io.kagami.cli.wire.PartitionWriter;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesResponse;
import io.kagami.protocol.MirrorMessages.JournalPiece;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeRequest;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeResponse;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.ReadProduceJournalsResponse;
import io.kagami.protocol.MirrorMessages.WriteProduceJournalRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordView;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.ListedRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code salvage produce} with IDs. The cluster sends one batch or one piece of a journal per response. */
class RangeProduceTest {
    private static final String RANGE = "kept-00000000000a-";
    private static final String ALL = RANGE + "10-15";
    private static final short OK = 0;

    private final FakePartitions topic = new FakePartitions(1);
    private final ShellRun shell = new ShellRun(topic);
    private final NavigableMap<Long, ByteBuffer> batches = new TreeMap<>();
    private final List<JournalPiece> journals = new ArrayList<>();
    private List<String> ledger = List.of();
    private long ageMs = JournalLog.WRITE_TIME.toMillis();
    private boolean backup;
    private Runnable beforeJournalWrite = () -> {};

    /** Each change of the codec begins a write, and the transaction commits beyond the range. */
    @BeforeEach
    void keepARange() {
        topic.privateApis = this::respond;
        keep(10, "a", new BatchBuilder(Codec.NONE));
        keep(
                11,
                "aborted",
                new BatchBuilder(Codec.NONE).producer(1, (short) 0, 0).transactional());
        keep(12, "b", new BatchBuilder(Codec.GZIP).producer(2, (short) 0, 0).transactional());
        keep(13, "c", new BatchBuilder(Codec.NONE));
        keep(14, "d", new BatchBuilder(Codec.NONE));
        batches.put(20L, BatchBuilder.endTxnMarker(20, 1, 0, 1, (short) 0, false, 0));
        batches.put(21L, BatchBuilder.endTxnMarker(21, 1, 0, 2, (short) 0, true, 0));
    }

    private void keep(long offset, String value, BatchBuilder builder) {
        batches.put(
                offset,
                builder.baseOffset(offset)
                        .append(1, null, value.getBytes(UTF_8))
                        .build());
    }

    private Body respond(PrivateApi api, Body request) {
        return switch (request) {
            case WriteProduceJournalRequest write -> append(write);
            case ReadKeptRangeRequest read
            when api == PrivateApi.READ_PRODUCE_JOURNALS ->
                new ReadProduceJournalsResponse(
                        OK,
                        null,
                        journals.stream()
                                .skip(read.offset())
                                .limit(1)
                                .map(piece -> new JournalPiece(
                                        piece.offset(), ageMs, piece.journal(), piece.position(), piece.bytes()))
                                .toList(),
                        journals.size());
            case ReadKeptRangeRequest read -> {
                Map.Entry<Long, ByteBuffer> next = batches.ceilingEntry(read.offset());
                yield next == null
                        ? new ReadKeptRangeResponse(OK, null, null, -1)
                        : new ReadKeptRangeResponse(OK, null, next.getValue().duplicate(), next.getKey() + 1);
            }
            default ->
                api == PrivateApi.READ_MIRROR_LEDGER
                        ? new ReadMirrorLedgerResponse(OK, null, ledger, -1)
                        : new DescribeKeptRangesResponse(
                                OK,
                                null,
                                List.of(new ListedRange(
                                        "00000000000a",
                                        10,
                                        15,
                                        "m",
                                        "other",
                                        Uuid.ONE_UUID,
                                        0,
                                        Cause.TAIL,
                                        4,
                                        true,
                                        500,
                                        backup,
                                        0)));
        };
    }

    private Body append(WriteProduceJournalRequest write) {
        beforeJournalWrite.run();
        boolean fenced = write.offset() != journals.size();
        if (!fenced) {
            store(write.journal(), write.position(), write.bytes());
        }
        return new MirrorResponse(fenced ? Errors.PRODUCER_FENCED.code() : OK, null, List.of(), List.of());
    }

    private void store(String journal, long position, ByteBuffer bytes) {
        journals.add(new JournalPiece(journals.size(), 0, journal, position, bytes));
    }

    private int produce(String... arguments) {
        return shell.run(Stream.concat(Stream.of("salvage", "produce", "--topic=t", "--yes"), Stream.of(arguments))
                .toArray(String[]::new));
    }

    private String values() {
        return String.join("", topic.stored).replace("0 1 null=", "");
    }

    @Test
    void overlappingIdsAndRepeatsWriteEachCommittedRecordOnce() {
        assertThat(produce(RANGE + "10-13")).isZero();
        assertThat(values()).isEqualTo("ab");
        assertThat(produce(RANGE + "12-14", ALL)).isZero();
        assertThat(produce(ALL)).isZero();
        assertThat(values()).isEqualTo("abcd");
    }

    private void interruptAt(int write, Next how) {
        Stream.generate(() -> "all is well").limit(write).forEach(topic.next::add);
        topic.next.add(how);
        int exitCode = produce(ALL);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(exitCode).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"0, INTERRUPT_STORED", "1, INTERRUPT_UNSTORED", "1, INTERRUPT_STORED", "2, INTERRUPT_STORED"})
    void anInterruptedRunIsCompleted(int write, Next how) {
        interruptAt(write, how);
        assertThat(produce(ALL)).isZero();
        assertThat(values()).isEqualTo("abcd");
    }

    @Test
    void aRecentWriteThatIsMissingIsAwaitedBeforeItIsRepeated() {
        interruptAt(1, Next.INTERRUPT_UNSTORED);
        ageMs -= 900;
        long beganAt = System.nanoTime();
        beforeJournalWrite =
                () -> assertThat(Duration.ofNanos(System.nanoTime() - beganAt)).isGreaterThan(Duration.ofMillis(900));
        assertThat(produce(ALL)).isZero();
        assertThat(values()).isEqualTo("abcd");
    }

    @Test
    void aWriterSendsNothingAfterItsTime() {
        Duration second = Duration.ofSeconds(1);
        Wire wire = new Wire(topic, new ClientOptions(List.of("here:1"), "test", second, second, -1, 1 << 20), null);
        PartitionWriter writer = new PartitionWriter(wire, "t", 0, second);
        writer.sendOnlyFor(Duration.ofNanos(-1));
        assertThatThrownBy(() -> writer.write(List.of(new RecordView(0, 1, null, null, List.of())), Codec.NONE))
                .isInstanceOf(PartitionWriter.NotStored.class);
        assertThat(topic.stored).isEmpty();
    }

    @Test
    void aCommandStopsBeforeItsWriteIfAnotherHasUsedTheJournal() {
        beforeJournalWrite = () -> store("u/other", 0, ByteBuffer.allocate(1));
        assertThat(produce(ALL)).isEqualTo(1);
        assertThat(values()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"/imported, abcd", "u, ababcd"})
    void onlyANodeCanAddAJournalForAnotherTopic(String owner, String expected) {
        assertThat(produce(RANGE + "10-13")).isZero();
        journals.replaceAll(piece -> new JournalPiece(
                piece.offset(), 0, owner + piece.journal().substring(1), piece.position(), piece.bytes()));
        assertThat(produce(ALL)).isZero();
        assertThat(values()).isEqualTo(expected);
    }

    @Test
    void theJournalThatAnImportedFileHasInTheUsersHomeCounts(@TempDir Path home) throws IOException {
        JournalNames names = new JournalNames("c/" + Uuid.ZERO_UUID, "t-0");
        Path journal = Files.createDirectories(FileJournals.directoryIn(home))
                .resolve(names.atHomeFor(Path.of("/data/salvage/other-0")).current());
        Files.createFile(journal);
        ledger = List.of("""
                {"topic":"other","partition":0,"salvaged":{"broker":1,"path":"/data/salvage/other-0/x.batches"}}""");
        try (Wire wire = new Wire(
                topic, new ClientOptions(List.of("here:1"), "test", Duration.ZERO, Duration.ZERO, -1, 1), null)) {
            ListedRange range = new KeptRanges(wire).all().getFirst();
            List<JournalBytes> earlier = new RangeJournals(wire, range, "t", names, home, warning -> {}).earlier();
            earlier.forEach(JournalBytes::close);
            assertThat(earlier).map(Object::toString).containsExactly(journal.toString());
        }
    }

    @Test
    void aFileThatIsImportedMeanwhileGetsNoFurtherWrite(@TempDir Path directory) throws IOException {
        Path file = Files.createDirectory(directory.resolve("other-0")).resolve("saved.batches");
        try (var out = Files.newByteChannel(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            for (ByteBuffer batch : batches.values()) {
                out.write(batch);
            }
        }
        topic.next.add((Runnable) () -> assertThat(file.toFile().delete()).isTrue());
        assertThat(produce(file.toString())).isEqualTo(1);
        assertThat(values()).isEqualTo("a");
    }

    @Test
    void aBackupAndBadArgumentsWriteNothing() {
        assertThat(produce(ALL, "file.batches")).isEqualTo(2);
        assertThat(produce(ALL, "--kept-on-config=client.properties")).isEqualTo(2);
        assertThat(produce(ALL, "kept-00000000000b-10-15")).isEqualTo(1);
        assertThat(produce(RANGE + "10-16")).isEqualTo(1);
        assertThat(produce(RANGE + "0-10")).isEqualTo(1);
        backup = true;
        assertThat(produce(ALL, "--json")).isZero();
        assertThat(shell.out()).contains("\"tailBackup\": true");
        assertThat(values()).isEmpty();
    }
}
