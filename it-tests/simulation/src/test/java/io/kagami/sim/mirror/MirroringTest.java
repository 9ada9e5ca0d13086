package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.errorOf;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The basic scenarios of a mirror. */
class MirroringTest {
    /** Mirrors t0 with that many batches in each partition, and returns the source's first log. */
    private static SourceLog mirrored(MirrorWorld world, int partitions, int batches) {
        world.source.create("t0", partitions).partitions.forEach(log -> world.source.produce(log, batches));
        world.startMirror();
        world.awaitEqual();
        return world.source.log("t0", 0);
    }

    private static void awaitPermanentFailure(MirrorWorld world) {
        world.await(
                "a permanent failure",
                () -> world.states("t0").stream()
                        .allMatch(state -> state.phase() == Phase.FAILED && state.retryAttempt() == -1));
    }

    @Test
    void theCliChecksVerifiesAndDrainsACluster() {
        simulate(1, 3, Map.of(), world -> {
            world.configs.put("failover.mode", "covered");
            SourceLog log = mirrored(world, 2, 5);
            log.appendTransactional(7);
            log.endTransaction(7, true);
            world.source.groups.commit("g", "t0", 0, log.end, log.epoch);
            world.failOver("t0", 0);
            world.restartAll();
            world.awaitEqual();
            world.await("a passed check", () -> {
                world.run(2000);
                return world.operator.cli("mirrors", "--check", "--mirror", "m").exitCode() == 0;
            });
            Operator.CliResult verified = world.operator.cli("mirrors", "--verify", "--mirror", "m", "--json");
            assertThat(verified.exitCode()).as("%s", verified).isZero();
            assertThat(verified.json()).isNotEmpty();
            Operator.CliResult drained =
                    world.operator.cli("mirrors", "--stop", "--drain", "--mirror", "m", "--topics", "t0");
            assertThat(drained.exitCode()).as("%s", drained).isZero();
            world.auditor.claims().checkDrained("t0", ok(world.operator.stop("t0")));
            assertThat(world.applications.committed("g", "t0", 0)).isEqualTo(log.end);
            assertThat(world.operator.receipts()).hasSize(1);
        });
    }

    @Test
    void applicationsWriteAfterAStopHasAbortedTheOpenTransaction() {
        simulate(world -> {
            SourceLog log = mirrored(world, 1, 1);
            log.appendTransactional(7);
            world.awaitEqual();
            world.await("a lag of 0", () -> world.operator.status("t0", 0).lag() == 0);
            ok(world.operator.stop("t0"));
            assertThat(world.applications.produce("t0", 0)).isEqualTo(log.end + 2);
            world.applications.end(world.applications.begin("tx", "t0", 0), true);
            world.applications.commit("g", "t0", 0, 1);
            world.await("the marker", () -> world.log("t0", 0).end() == log.end + 5);
            assertThat(world.committed("g", "t0", 0)).isEqualTo(1);
        });
    }

    @Test
    void aSeedDeterminesAMirrorsEvents() {
        Consumer<World> scenario = simulated -> {
            MirrorWorld world = new MirrorWorld(simulated, 1, Map.of());
            mirrored(world, 3, 5);
            world.crash();
            world.awaitEqual();
            ok(world.operator.drain("t0", 30_000));
        };
        assertThat(World.run(1, scenario)).isEqualTo(World.run(1, scenario));
    }

    @Test
    void aDeletedMirrorClosesItsConnectionsAndReturnsItsBudget() {
        simulate(2, world -> {
            mirrored(world, 3, 0);
            world.source.logs("t0").forEach(log -> world.source.produce(log, 30));
            world.run(world.random.nextInt(600));
            ok(world.operator.stop("t0", Permit.FORCE));
            ok(world.operator.delete());
            world.await("closed connections", () -> world.source.openConnections() == 0);
            assertThat(world.world.node(1).fetchBytesInFlight()).isZero();
        });
    }

    @Test
    void aStopEndsFromAnyPointWithTheSourceDeadAndNothingIsAppendedAfterIt() {
        simulate(6, world -> {
            world.source.create("t0", 2).partitions.forEach(log -> world.source.produce(log, 10));
            world.startMirror();
            world.await("the topic", () -> world.topic("t0") != null);
            world.run(world.random.nextInt(600));
            var stopped = world.operator.async(() -> world.operator.stop("t0", Permit.FORCE));
            world.run(world.random.nextInt(30));
            world.source.stopAll();
            if (world.random.nextBoolean()) {
                world.crash();
                ok(world.operator.stop("t0", Permit.FORCE));
            } else {
                ok(stopped.join());
            }
            for (int partition = 0; partition < 2; partition++) {
                int epoch = world.topic("t0").partition(partition).leaderEpoch();
                assertThat(world.state("t0", partition).phase()).isEqualTo(Phase.STOPPED);
                assertThat(world.writable("t0", partition)).isTrue();
                assertThat(world.log("t0", partition).batches().values())
                        .allMatch(batch -> batch.header().isControlBatch() || batch.epoch() < epoch);
            }
        });
    }

    @Test
    void aStoppedTopicIsLeftAloneUntilItIsStartedByName() {
        simulate(world -> {
            SourceLog log = mirrored(world, 1, 1);
            ok(world.operator.stop("t0"));
            world.source.produce(log);
            world.operator.start("all");
            world.run(5000);
            assertThat(world.topic("t0").desired()).isEqualTo(Desired.STOPPED);
            ok(world.operator.start("t0"));
            world.awaitEqual();
        });
    }

    @Test
    void anotherClusterAtTheSameAddressFailsEveryPartitionAndNothingOfItIsAppended() {
        simulate(world -> {
            SourceLog log = mirrored(world, 2, 1);
            long end = log.end;
            world.source.clusterId = "another-cluster";
            world.source.disconnectAll();
            world.source.produce(log);
            awaitPermanentFailure(world);
            assertThat(world.state("t0", 0).error())
                    .isEqualTo(
                            StatusCode.WRONG_CLUSTER.of("clusterId", "another-cluster", "pinnedId", Source.CLUSTER_ID));
            assertThat(world.log("t0", 0).end()).isEqualTo(end);
        });
    }

    @Test
    void anEmptyLogIsNotPutWhereAnotherClusterAtTheAddressBegins() {
        simulate(4, world -> {
            mirrored(world, 1, 0);
            world.source.impostor(true);
            awaitPermanentFailure(world);
            world.source.impostor(false);
            world.operator.async(() -> world.operator.recover("t0"));
            world.await("the recovery", () -> world.phase("t0") != Phase.FAILED);
            // The other cluster returns between the check of the cluster id and the request for the log start.
            world.run(world.random.nextInt(60));
            world.source.impostor(true);
            world.source.log("t0", 0).trim(Long.MAX_VALUE);
            world.run(3000);
            assertThat(world.log("t0", 0).end()).isZero();
        });
    }

    @Test
    void aMirrorOfTheClusterItselfIsRefusedAndTakesNoTopic() {
        simulate(world -> {
            world.source.create("t0", 1);
            world.source.clusterId = world.auditor.image().clusterId();
            world.startMirror();
            assertThat(errorOf(world.operator.start("t0"))).isNotZero();
            world.run(5000);
            assertThat(world.operator.describe().health().source()).matches(notice(StatusCode.SOURCE_IS_DESTINATION));
            assertThat(world.topic("t0")).isNull();
        });
    }

    @Test
    void aRecreatedSourceTopicIsNeverAppendedToTheOldLogAndNoPermissionTruncatesIt() {
        simulate(world -> {
            // The old copy stays in place, because this mirror keeps no ranges.
            world.configs.put("salvage", "false");
            long end = mirrored(world, 1, 5).end;
            world.source.produce(world.source.create("t0", 1).partitions.get(0), 10);
            awaitPermanentFailure(world);
            for (Permit[] permits : new Permit[][] {{}, {Permit.TRUNCATE_LOCAL}}) {
                world.operator.recover("t0", permits);
                world.run(3000);
                awaitPermanentFailure(world);
                assertThat(world.log("t0", 0).end()).isEqualTo(end);
                assertThat(world.log("t0", 0).truncations()).isZero();
            }
            assertThat(world.state("t0", 0).error()).matches(notice(StatusCode.TOPIC_RECREATED));
        });
    }

    @Test
    void everyStopWhoseMarkerIsTruncatedHasItsOwnLedgerEntry() {
        simulate(world -> {
            mirrored(world, 1, 1);
            for (int stops = 1; stops <= 3; stops++) {
                ok(world.operator.stop("t0"));
                ok(world.operator.start("t0", Permit.TRUNCATE_LOCAL));
                world.awaitEqual();
                assertThat(world.operator.ledger()).hasSize(stops);
            }
        });
    }

    /** A leader that does not know of its replacement sends the truncated records again. */
    @Test
    void aSecondTruncationInOneSourceEpochIsAnotherLoss() {
        simulate(world -> {
            SourceLog log = mirrored(world, 1, 10);
            world.allowTruncation("t0");
            SourceLog old = log.copy();
            long lost = old.end;
            log.truncate(log.history.floorKey(log.end / 2));
            world.source.elect(log);
            world.awaitEqual();
            assertThat(world.ledger()).hasSize(1);

            world.source.produce(old);
            old.epoch = log.epoch;
            old.epochStarts.put(old.epoch, old.end);
            world.source.logs("t0").set(0, old);
            world.awaitEqual();
            world.source.logs("t0").set(0, log);
            world.source.produce(log);
            world.awaitEqual();
            assertThat(world.ledger()).extracting(LedgerEntry::lastOffset).containsExactly(lost - 1, old.end - 1);
        });
    }

    @Test
    void aTopicDeletedAtTheSourceFailsPermanentlyAndKeepsItsRecords() {
        simulate(world -> {
            world.source.create("t1", 1);
            long end = mirrored(world, 1, 1).end;
            world.source.topics.remove("t0");
            awaitPermanentFailure(world);
            assertThat(world.log("t0", 0).end()).isEqualTo(end);
            assertThat(world.phase("t1")).isEqualTo(Phase.MIRRORING);
        });
    }

    @Test
    void kafka7897_kafka7959_anUncleanElectionAtTheSourceFailsThePartitionAndCutsNothing() {
        simulate(world -> {
            SourceLog log = mirrored(world, 1, 10);
            long end = log.end;
            long cut = log.history.floorKey(end / 2);
            log.truncate(cut);
            world.source.elect(log);
            world.source.produce(log);
            awaitPermanentFailure(world);
            assertThat(world.state("t0", 0).error().values()).containsEntry("endOffset", "" + end);
            assertThat(world.log("t0", 0).end()).isEqualTo(end);
        });
    }

    @Test
    void m6_uncleanElectionsInARowAreFollowedToTheSourcesFinalLogWhereTheTopicAllowsIt() {
        simulate(4, world -> {
            SourceLog first = mirrored(world, 2, 5);
            world.allowTruncation("t0");
            world.source.electUnclean(first);
            world.await("a truncation", () -> !world.ledger().isEmpty());
            for (int i = 0; i < 30; i++) {
                world.run(world.random.nextInt(300));
                SourceLog log = world.source.randomLog();
                switch (world.random.nextInt(12)) {
                    case 0, 1 -> world.source.electUnclean(log);
                    case 2 -> world.crash();
                    case 3, 4 -> world.source.elect(log);
                    default -> world.source.produce(log);
                }
            }
            world.source.logs("t0").forEach(world.source::produce);
            world.awaitEqual();
            for (int partition = 0; partition < 2; partition++) {
                assertThat(world.log("t0", partition).batches().keySet())
                        .isEqualTo(world.source.log("t0", partition).history.keySet());
            }
        });
    }

    @Test
    void m5_afterAnUncleanElectionNothingIsAppendedUntilTheReplicaThatIsAwayIsBack() {
        simulate(1, 3, Map.of(), world -> {
            SourceLog log = mirrored(world, 1, 10);
            world.allowTruncation("t0");
            Node away = world.world.node(world.leader("t0", 0).id() % 3 + 1);
            away.stop().join();
            long cut = log.loseTail(3);
            log.lead(1 + log.leader % 3, 1);
            world.source.produce(log, 10);
            world.awaitPhase("t0", Phase.ULE_RECOVERY);
            world.run(60_000);
            assertThat(world.log("t0", 0).end()).isLessThanOrEqualTo(cut);
            assertThat(world.phase("t0")).isEqualTo(Phase.ULE_RECOVERY);
            assertThat(world.operator.status("t0", 0).notes())
                    .anyMatch(notice(StatusCode.WAITING, "reason", "broker " + away.id()));
            world.restartAll();
            world.awaitEqual();
        });
    }

    @Test
    void m44_aClockThatIsAheadDeletesRecordsHereTooEarlyAndTheMirrorGoesOnBehindThem() {
        simulate(1, 1, Map.of("log.retention.check.interval.ms", "1000"), world -> {
            world.source.configs.put("t0", Map.of("retention.ms", "3600000"));
            SourceLog log = mirrored(world, 1, 1);
            world.world.node(1).machine().setClock(Duration.ofHours(2).toMillis());
            // A node distrusts a jump of its clock for ten minutes, but not the clock that it starts with.
            world.crash(false);
            for (int round = 1; round <= 4; round++) {
                world.source.produce(log, 10);
                world.await(
                        "the deletion of all records", () -> world.log("t0", 0).start() == log.end);
                if (round % 2 == 0) {
                    world.crash(false);
                }
            }
            world.source.produce(log);
            world.await("the last batch", () -> world.log("t0", 0).end() == log.end);
            assertThat(world.phase("t0")).isEqualTo(Phase.MIRRORING);
            assertThat(world.ledger()).isEmpty();
        });
    }

    @Test
    void kafka8722_kafka4384_kafka765_aDamagedBatchIsNotAppendedAndFailsItsPartitionAlone() {
        simulate(world -> {
            SourceLog log = mirrored(world, 2, 10);
            long before = log.end;
            world.source.produce(log);
            byte[] bytes = log.history.lastEntry().getValue().bytes();
            bytes[bytes.length - 1] ^= 1;
            world.source.logs("t0").forEach(each -> world.source.produce(each, 10));
            world.await("the failure", () -> world.phase("t0") == Phase.FAILED);
            world.await("the other partition", () -> world.log("t0", 1).end() == world.source.log("t0", 1).end);
            assertThat(world.state("t0", 1).phase()).isEqualTo(Phase.MIRRORING);
            assertThat(world.log("t0", 0).end()).isEqualTo(before);
        });
    }

    @Test
    void aResponseAboveTheHardLimitFailsOnlyThePartitionThatCausesIt() {
        String limit = "mirror.fetch.hard.max.bytes";
        simulate(2, 1, Map.of(limit, "1048576"), world -> {
            SourceLog large = mirrored(world, 6, 2);
            large.appendLarge(1_100_000);
            world.source.logs("t0").forEach(log -> world.source.produce(log, 5));
            world.await("the failure", () -> world.phase("t0") == Phase.FAILED);
            assertThat(world.state("t0", 0).error()).matches(notice(StatusCode.FETCH_TOO_LARGE, "reason", 1048576));
            world.await(
                    "the other partitions",
                    () -> IntStream.range(1, 6)
                            .allMatch(p -> world.log("t0", p).end() == world.source.log("t0", p).end));
            assertThat(world.states("t0").subList(1, 6))
                    .allMatch(state -> state.phase() == Phase.MIRRORING && state.retryAttempt() == 0);
            world.world.node(1).settings().remove(limit);
            world.crash(false);
            world.awaitEqual();
        });
    }

    @Test
    void aRateIsKeptOverAllConnectionsAndNothingIsLost() {
        simulate(world -> {
            world.configs.put("throttle.rate", "2000");
            long startMs = world.nowMs();
            mirrored(world, 4, 25);
            long bytes = world.source.logs("t0").stream()
                    .flatMap(log -> log.history.values().stream())
                    .mapToLong(batch -> batch.bytes().length)
                    .sum();
            assertThat(world.nowMs() - startMs).isGreaterThan(bytes / 2 - 8000);
        });
    }
}
