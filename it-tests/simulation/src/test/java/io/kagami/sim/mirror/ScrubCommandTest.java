package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.partition.Partition;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What an operator sees of the scrub and of damage. */
class ScrubCommandTest extends PartitionScenarios {
    private Map<?, ?> scrub(int exitCode, String options) {
        Operator.CliResult result =
                world.operator.cli(("storage scrub --json " + options).trim().split(" "));
        assertThat(result.exitCode()).as("%s", result).isEqualTo(exitCode);
        return (Map<?, ?>) JsonText.read(result.out());
    }

    private static List<Object> column(Map<?, ?> report, String list, String key) {
        return ((List<?>) report.get(list))
                .stream().<Object>map(row -> ((Map<?, ?>) row).get(key)).toList();
    }

    private static List<Notice> damage(List<MirrorFinding> findings) {
        return findings.stream()
                .filter(found -> found.is(FindingKind.DAMAGE))
                .map(MirrorFinding::notice)
                .toList();
    }

    private Notice checked(StatusCode code) {
        List<Notice> found = damage(world.operator.check("all").findings());
        assertThat(found).singleElement().matches(notice -> notice.is(code));
        return found.get(0);
    }

    /** Flips a bit in the first batch of the topic's first partition that has one. */
    private void flip(Node node, String topic) {
        world.auditor.waive(Invariant.IDENTICAL_BATCHES);
        world.auditor.waive(Invariant.NO_UNASKED_TRUNCATION);
        int partition = node.partitions().all().stream()
                .filter(each -> each.topic().equals(topic) && each.view().endOffset() > 0)
                .mapToInt(Partition::partition)
                .min()
                .orElseThrow();
        Path file = node.machine().files().getPath(Node.DATA, topic + "-" + partition, "0".repeat(20) + ".log");
        try {
            byte[] bytes = Files.readAllBytes(file);
            bytes[30] ^= 1;
            Files.write(file, bytes, StandardOpenOption.WRITE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void reachesChosenNodesAndControllersAndNamesANodeThatIsDown() {
        simulate(1, 3, () -> {
            Node controller = world.world.node(3);
            controller.kill();
            controller
                    .settings()
                    .putAll(Map.of(
                            "process.roles",
                            "controller",
                            "listeners",
                            "CONTROLLER://" + controller.address(Node.CONTROLLER_PORT)));
            controller.start();
            world.await("the controller", controller::ready);

            assertThat(column(scrub(0, "--nodes 2 --rate unlimited"), "nodes", "node"))
                    .containsExactly(2L);
            assertThat(column(scrub(0, "--status"), "nodes", "pass")).containsExactly(0L, 1L, 0L);
            assertThat(world.operator.cli("storage", "scrub", "--nodes", "1,9").exitCode())
                    .isOne();
            assertThat(world.operator.cli("storage", "scrub", "--rate", "20").exitCode())
                    .isEqualTo(2);
            assertThat(column(scrub(0, ""), "nodes", "endedPass")).containsExactly(1L, 2L, 1L);

            world.world.node(2).kill();
            assertThat(column(scrub(1, ""), "nodes", "state")).containsExactly("IDLE", "UNREACHABLE", "IDLE");
        });
    }

    @Test
    void followsAPassThroughACrash() {
        simulate(() -> {
            mirror(3);
            Node node = world.world.node(1);
            world.world.scheduler().after(1_500, node::kill);
            world.world.scheduler().after(5_000, node::start);

            assertThat(column(scrub(0, "--rate 100K"), "nodes", "endedPass")).containsExactly(1L);
        });
    }

    @Test
    void verifyScrubsTheInternalTopics() {
        simulate(1, 3, () -> {
            mirror(3);
            flip(world.world.node(2), "__mirror_state");

            assertThat(damage(world.operator.verify("all").findings()))
                    .singleElement()
                    .matches(notice -> notice.is(StatusCode.DAMAGE_REPAIRED));
            assertThat(damage(world.operator.verify("all").findings())).isEmpty();
        });
    }

    @Test
    void damageIsNamedFromItsDiscoveryUntilItsLossIsAcknowledged() {
        simulate(() -> {
            world.source.holes = 0;
            mirror(3);
            world.source.stopAll();
            flip(world.world.node(1), "t0");

            assertThat(column(scrub(1, ""), "findings", "code")).containsExactly("DAMAGE_PENDING");
            Notice pending = checked(StatusCode.DAMAGE_PENDING);
            assertThat(pending.values()).containsEntry("firstOffset", "0").containsEntry("partition", "0");
            assertThat(message(world.operator.stop("all", Permit.DRY_RUN)))
                    .contains(pending.with("reason", null).cause());

            ok(world.operator.stop("all"));
            world.await("the ledger entry", () -> !world.ledger().isEmpty());
            world.crash(false);
            world.run(5_000);
            Notice lost = checked(StatusCode.DAMAGE_LOST);
            assertThat(lost.values())
                    .containsEntry("lastOffset", pending.values().get("lastOffset"));
            assertThat(world.operator.receipts().get(0).differences())
                    .anyMatch(text -> text.contains(lost.cause())
                            || text.contains(pending.with("reason", null).cause()));
            assertThat(column(scrub(1, "--status"), "findings", "code")).containsExactly("DAMAGE_LOST");

            assertThat(world.operator
                            .cli("ledger", "--mirror", "m", "--acknowledge")
                            .exitCode())
                    .isOne();
            assertThat(checked(StatusCode.DAMAGE_LOST)).isEqualTo(lost);
            assertThat(world.operator
                            .cli("ledger", "--mirror", "m", "--topics", "t0", "--damaged", "--acknowledge")
                            .exitCode())
                    .isZero();
            world.crash(false);
            world.run(5_000);
            scrub(0, "");
            assertThat(damage(world.operator.check("all").findings())).isEmpty();
        });
    }

    @Test
    void aLossInAnInternalTopicConcernsEveryMirror() {
        simulate(() -> {
            world.configs.put("groups.sync.interval.ms", "1000");
            mirror(3);
            world.source.groups.commit("g", "t0", 0, 1, source.epoch);
            world.await("the group's offset", () -> world.committed("g", "t0", 0) == 1);
            flip(world.world.node(1), "__consumer_offsets");
            scrub(1, "");
            world.run(2_000);

            Notice lost = checked(StatusCode.DAMAGE_LOST);
            assertThat(damage(world.operator.verify("all").findings())).contains(lost);
            assertThat(world.operator.ledger()).extracting(LedgerEntry::mirror).containsExactly("");
            assertThat(message(world.operator.stop("all", Permit.DRY_RUN))).contains(lost.cause());

            assertThat(world.operator
                            .cli("ledger", "--topics", "__consumer_offsets", "--damaged", "--acknowledge")
                            .exitCode())
                    .isZero();
            assertThat(message(world.operator.stop("all", Permit.DRY_RUN))).doesNotContain(lost.cause());
        });
    }
}
