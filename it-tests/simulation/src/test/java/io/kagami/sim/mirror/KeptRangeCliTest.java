package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.MIRROR;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesRequest;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeRequest;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeResponse;
import io.kagami.protocol.MirrorMessages.ReadProduceJournalsResponse;
import io.kagami.protocol.MirrorMessages.WriteProduceJournalRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RecordView;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.KeptItem;
import io.kagami.sim.mirror.Operator.CliResult;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a user does with kept ranges: {@code kagami salvage}, its APIs, and an accept of one row. */
class KeptRangeCliTest {
    private static final TopicPartition T0 = new TopicPartition("t0", 0);
    private static final short NOT_FOUND = Errors.RESOURCE_NOT_FOUND.code();

    private MirrorWorld world;

    private void simulate(int nodes, Map<String, String> settings, Runnable scenario) {
        MirrorWorld.simulate(1, nodes, settings, simulated -> {
            mirror(simulated);
            scenario.run();
        });
    }

    /** The topic has one batch with ten records. */
    private void mirror(MirrorWorld simulated) {
        world = simulated;
        world.source.holes = 0;
        world.source.create("t0", 1);
        log().appendBatch(10, 8);
        world.startMirror();
        world.awaitEqual();
    }

    private SourceLog log() {
        return world.source.log("t0", 0);
    }

    private void write(int records) {
        for (int i = 0; i < records; i++) {
            log().put(new SimpleRecord(world.source.env.wallMs(), new byte[] {(byte) i}));
        }
    }

    private String cli(String line) {
        CliResult result = world.operator.cli(line.split(" "));
        assertThat(result.exitCode()).as("%s: %s", line, result.err()).isZero();
        return result.out();
    }

    private List<Map<?, ?>> list() {
        return ((List<?>) JsonText.read(cli("salvage list --json")))
                .stream().<Map<?, ?>>map(row -> (Map<?, ?>) row).toList();
    }

    private KeptId purge(long below) {
        world.source.groups.commit("billing", "t0", 0, 1, -1);
        log().trim(below);
        world.await("the log start", () -> world.log("t0", 0).start() == below);
        return world.world.kept().ranges().getLast().id();
    }

    private List<Long> read(Object id) {
        return cli("salvage read --base64 " + id)
                .lines()
                .map(line -> Long.valueOf(line.split("\t")[0]))
                .toList();
    }

    private ReadKeptRangeResponse page(String range, long offset) {
        return world.operator.send(
                PrivateApi.READ_KEPT_RANGE, new ReadKeptRangeRequest(range, offset), ReadKeptRangeResponse.class);
    }

    /** All that the API shows, without the CLI's filter. */
    private List<Long> shown(KeptId id) {
        List<Long> offsets = new ArrayList<>();
        for (long offset = 0; offset >= 0; ) {
            ReadKeptRangeResponse page = page(id.range(), offset);
            assertThat(page.errorCode()).as(page.errorMessage()).isZero();
            RecordBatches.of(page.batches())
                    .forEach(batch -> batch.records(1 << 20).stream()
                            .map(RecordView::offset)
                            .forEach(offsets::add));
            offset = page.nextOffset();
        }
        return offsets;
    }

    private short writeJournal(KeptId id, long offset, String journal, int value) {
        return world.operator
                .send(
                        PrivateApi.WRITE_PRODUCE_JOURNAL,
                        new WriteProduceJournalRequest(
                                id.range(), offset, journal, 0, ByteBuffer.wrap(new byte[] {(byte) value})),
                        MirrorResponse.class)
                .errorCode();
    }

    private ReadProduceJournalsResponse journals(KeptId id) {
        return world.operator.send(
                PrivateApi.READ_PRODUCE_JOURNALS,
                new ReadKeptRangeRequest(id.range(), 0),
                ReadProduceJournalsResponse.class);
    }

    @Test
    void everyNodeShowsExactlyThePresentOffsetsOfADividedBatch() {
        simulate(3, Map.of(), () -> {
            KeptId first = purge(3);
            assertThat(shown(first)).containsExactly(0L, 1L, 2L);
            ok(world.operator.accept("t0"));
            assertThat(page(first.range(), 0).errorCode()).isEqualTo(NOT_FOUND);

            KeptId second = purge(6);
            for (Node node : world.world.nodes()) {
                world.operator.via(node, () -> assertThat(shown(second)).containsExactly(3L, 4L, 5L));
            }
            assertThat(list())
                    .singleElement()
                    .satisfies(row -> assertThat(List.of(row.get("id"), row.get("cause"), row.get("records")))
                            .isEqualTo(List.of(second.toString(), "UNREAD_DELETED", 3L)));
            assertThat(read(new KeptId(second.range(), 4, 5))).containsExactly(4L);
            assertThat(cli("ledger --verbose")).contains(second.toString());
        });
    }

    @Test
    void aRangeNeedsReadOnItsTopicsNameAndAJournalWriteOnItsTarget() {
        Map<String, String> open = Map.of(
                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "allow.everyone.if.no.acl.found", "true");
        MirrorWorld.simulate(1, 1, open, simulated -> {
            world = simulated;
            cli("acls --add --allow-principal User:ANONYMOUS --mirror m --operation All");
            mirror(simulated);
            KeptId id = purge(3);
            world.source.topics.remove("t0");
            world.await("the deletion", () -> world.operator.kept("t0").items().size() == 2);
            cli("mirrors accept m --topics t0 --cause DELETED --yes");
            assertThat(world.topic("t0")).isNull();
            assertThat(world.operator.kept("t0").items()).map(KeptItem::ranges).containsExactly(List.of(id));

            String acl = "acls --add --allow-principal User:ANONYMOUS --topic t0 --operation ";
            cli(acl + "Write");
            assertThat(list()).isEmpty();
            assertThat(world.operator
                            .send(
                                    PrivateApi.DESCRIBE_KEPT_RANGES,
                                    new DescribeKeptRangesRequest(List.of(id.range())),
                                    DescribeKeptRangesResponse.class)
                            .ranges())
                    .isEmpty();
            assertThat(page(id.range(), 0))
                    .isEqualTo(page("0".repeat(12), 0))
                    .extracting(ReadKeptRangeResponse::errorCode)
                    .isEqualTo(NOT_FOUND);
            assertThat(journals(id).errorCode()).isEqualTo(NOT_FOUND);
            assertThat(writeJournal(id, 0, "t0/journal", 1)).isEqualTo(NOT_FOUND);

            cli(acl + "Read");
            cli(acl.replace("t0", "closed") + "Read");
            assertThat(list()).hasSize(1);
            assertThat(read(id)).containsExactly(0L, 1L, 2L);
            assertThat(writeJournal(id, 0, "closed/journal", 1)).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
            assertThat(writeJournal(id, 0, "/imported/journal", 1)).isEqualTo(Errors.INVALID_REQUEST.code());
            assertThat(writeJournal(id, 0, "t0/journal", 1)).isZero();
        });
    }

    @Test
    void aJournalTakesOneOfTwoWritesAndOutlastsItsLeader() {
        simulate(3, Map.of(), () -> {
            KeptId id = purge(3);
            assertThat(writeJournal(id, 0, "t0/journal", 1)).isZero();
            assertThat(writeJournal(id, 0, "t0/journal", 1)).as("a repeat").isZero();
            assertThat(writeJournal(id, 0, "t0/journal", 2)).isEqualTo(Errors.PRODUCER_FENCED.code());
            assertThat(writeJournal(id, 2, "t0/journal", 2)).isEqualTo(Errors.PRODUCER_FENCED.code());

            String journalLog = keptTopics().stream()
                    .filter(name -> !name.endsWith(id.range()))
                    .findAny()
                    .orElseThrow();
            world.failOver(journalLog, 0);
            assertThat(writeJournal(id, 1, "t0/journal", 3)).isZero();
            world.restartAll();
            world.crash(true);
            world.await("the journal's replicas", () -> journals(id).errorCode() == 0);
            assertThat(journals(id).pieces())
                    .map(piece -> (int) piece.bytes().get())
                    .containsExactly(1, 3);
            assertThat(list()).hasSize(1);
        });
    }

    private List<String> keptTopics() {
        return world.world.image().topics().keySet().stream()
                .filter(OwnTopics::isKept)
                .toList();
    }

    @Test
    @Tag("full")
    void theJournalsLastAsLongAsARangeOfTheirPartition() {
        simulate(1, Map.of(), () -> {
            KeptId id = purge(3);
            assertThat(writeJournal(id, 0, "t0/journal", 1)).isZero();
            ok(world.operator.pause("t0"));
            world.run(3_700_000);
            assertThat(journals(id).pieces()).hasSize(1);
            ok(world.operator.accept("t0"));
            world.await("the journals' deletion", () -> keptTopics().isEmpty());
        });
    }

    private void runPrintedCommands() {
        List<String> commands = cli("mirrors salvage " + MIRROR + " --topics all")
                .lines()
                .map(String::strip)
                .filter(line -> line.startsWith("kagami "))
                .toList();
        assertThat(commands).isNotEmpty();
        commands.forEach(line -> cli(line.substring("kagami ".length()).replaceAll(" --bootstrap-server \\S+", "")));
    }

    private void failOver() {
        world.source.stopAll();
        ok(world.operator.stop("all"));
        world.applications.produce("t0", 0);
        world.source.startAll();
    }

    @Test
    void overlappingTailsAreAppendedOnceAcrossACrash() {
        simulate(3, Map.of(), () -> {
            failOver();
            write(3);
            runPrintedCommands();
            assertThat(world.applications.countCommitted(T0)).isEqualTo(14);

            world.crash(false);
            log().crash(1);
            world.run(1);
            write(2);
            runPrintedCommands();
            runPrintedCommands();
            assertThat(list()).as("the second tail repeats two records").hasSize(2);
            assertThat(world.applications.countCommitted(T0)).isEqualTo(16);
        });
    }

    @Test
    void aFileThatWasProducedBeforeItsImportIsNotProducedAgain() {
        World.run(1, simulated -> {
            AtomicBoolean upgraded = new AtomicBoolean();
            simulated.scheduler().hooks().replaceVersions(current -> upgraded.get() ? current : current - 1);
            mirror(new MirrorWorld(simulated, 3, Map.of()));
            failOver();
            write(3);
            ok(world.operator.salvage("t0"));
            LedgerEntry produced = world.operator.ledger().getLast();
            assertThat(world.operator.produceSalvaged(produced).exitCode()).isZero();
            // The second file has other records at the same offsets.
            log().crash(3);
            world.run(1);
            write(4);
            assertThat(cli("mirrors salvage m --topics all"))
                    .contains(produced.salvaged().path())
                    .doesNotContain("salvage produce");

            upgraded.set(true);
            world.crash(false);
            world.await("the import", () -> world.world.kept().ranges().size() == 2);
            world.run(5_000);
            CliResult gone = world.operator.produceSalvaged(produced);
            assertThat(gone.exitCode()).isEqualTo(1);
            assertThat(gone.err())
                    .contains(world.world.kept().ranges().getFirst().id().toString());

            runPrintedCommands();
            assertThat(world.applications.countCommitted(T0)).isEqualTo(18);
            List<?> offered =
                    (List<?>) ((Map<?, ?>) JsonText.read(cli("mirrors salvage m --topics all --json"))).get("files");
            assertThat(offered)
                    .<Object>map(row -> ((Map<?, ?>) row).get("path"))
                    .containsExactlyElementsOf(
                            list().stream().<Object>map(row -> row.get("id")).toList());
        });
    }
}
