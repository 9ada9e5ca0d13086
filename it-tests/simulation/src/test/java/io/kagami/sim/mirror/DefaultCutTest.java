package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.SourceAbility;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.client.ShareMember;
import io.kagami.sim.mirror.Applications.Transaction;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The cut of a mirror that stores no failover mode. Transfers write to debits and credits, and clicks has no transactions. */
class DefaultCutTest {
    private static final List<String> TOPICS = List.of("debits", "credits", "clicks");

    private MirrorWorld world;
    private Transactions transactions;
    private TransactionalId bank;

    private void scenario(int nodes, Runnable steps) {
        simulate(1, nodes, Map.of(), simulated -> {
            world = simulated;
            new Target(world.source);
            TOPICS.forEach(topic -> world.source.create(topic, 1));
            transactions = new Transactions(world.source);
            bank = transactions.register("bank", 7_000, 0, 2);
            bank.initialize();
            world.configs.put("topics.include", String.join(",", TOPICS));
            steps.run();
        });
    }

    private void startWithTransfer() {
        world.startMirror();
        transfer();
        world.run(5_000);
    }

    private void begin(TransactionalId producer, String... topics) {
        producer.begin();
        for (String topic : topics) {
            producer.send(
                    new TopicPartition(topic, 0),
                    world.source.log(topic, 0),
                    new SimpleRecord(world.nowMs(), new byte[8]));
        }
    }

    private void transfer() {
        begin(bank, "debits", "credits");
        bank.end(true);
        bank.awaitCompletion();
    }

    private void consumeInTransaction(long offset) {
        bank.begin();
        bank.sendOffsets("job", Map.of(new TopicPartition("clicks", 0), offset));
        bank.end(true);
        bank.awaitCompletion();
    }

    /** Kagami gets the debit of this transfer, but never its credit. */
    private void halfTransfer() {
        world.source.log("credits", 0).delayMs = Integer.MAX_VALUE;
        transfer();
        world.run(2_000);
    }

    private CutStatus cut() {
        return world.operator.describe().health().cut();
    }

    private List<Notice> errors(String topics) {
        return world.operator.check(topics).findings().stream()
                .filter(finding -> finding.severity() == Severity.ERROR)
                .map(finding -> finding.notice())
                .toList();
    }

    private static void assertCause(List<Notice> notices, StatusCode code, StatusCode cause) {
        assertThat(notices)
                .filteredOn(notice -> notice.is(code))
                .singleElement()
                .satisfies(notice -> assertThat(notice.values()).containsEntry(Notice.CAUSE, cause.name()));
    }

    private boolean saysTorn(String topic) {
        return Stops.receipt(world, topic).differenceCodes().stream()
                .anyMatch(difference -> difference.code().equals(StatusCode.CUT_NOT_USED.name()));
    }

    @Test
    void aMirrorWithoutTransactionsKeepsNoCutAndNeedsNoRights() {
        scenario(1, () -> {
            world.source.hidden.put(Transactions.STATES, Errors.TOPIC_AUTHORIZATION_FAILED);
            world.startMirror();
            world.source.log("debits", 0).appendBatch(3, 8);
            world.run(5_000);
            assertThat(cut()).isNull();
            assertThat(errors("all")).isEmpty();
            assertThat(ok(world.operator.stop("all")).notices())
                    .noneMatch(notice -> notice.is(StatusCode.CUT_NOT_USED));
            assertThat(saysTorn("debits")).isFalse();
        });
    }

    @ParameterizedTest
    @CsvSource({"1, ''", "3, ''", "1, ' --force'"})
    void thePlainFailoverDropsHalfATransferAlsoAfterACrash(int nodes, String flags) {
        scenario(nodes, () -> {
            startWithTransfer();
            assertThat(errors("all")).isEmpty();
            halfTransfer();
            world.source.stopAll();
            world.crash(false);
            world.run(20_000);

            Operator.CliResult result =
                    world.operator.cli(("mirrors failover m --topics all --yes" + flags).split(" "));
            assertThat(result.exitCode()).as("%s", result).isZero();
            assertThat(TOPICS).allMatch(topic -> Stops.receipt(world, topic).cut() != null && !saysTorn(topic));
            Receipt.Truncated dropped =
                    Stops.receipt(world, "debits").partitions().get(0).truncated();
            assertThat(dropped).isNotNull();
        });
    }

    @ParameterizedTest
    @CsvSource({"failover.mode, covered", "failover.mode, latest", "failover.consistent, false"})
    void aDeniedCutFailsTheCheckUntilTheOperatorHasChosen(String key, String value) {
        scenario(1, () -> {
            world.source.hidden.put(Transactions.STATES, Errors.TOPIC_AUTHORIZATION_FAILED);
            startWithTransfer();
            assertCause(errors("all"), StatusCode.CUT_ABSENT, StatusCode.CUT_DENIED);
            ok(world.operator.alter(key, value));
            assertThat(errors("all")).isEmpty();
            assertThat(cut()).isNull();
        });
    }

    @Test
    void withoutACutTheFailoverRunsAndSaysSoFirst() {
        scenario(1, () -> {
            world.source.hidden.put(Transactions.STATES, Errors.TOPIC_AUTHORIZATION_FAILED);
            startWithTransfer();
            world.source.stopAll();
            assertCause(
                    ok(world.operator.stop("all", Permit.DRY_RUN)).notices(),
                    StatusCode.CUT_NOT_USED,
                    StatusCode.CUT_DENIED);

            assertCause(ok(world.operator.stop("all")).notices(), StatusCode.CUT_NOT_USED, StatusCode.CUT_DENIED);
            assertThat(TOPICS).allMatch(topic -> world.writable(topic, 0) && saysTorn(topic));
        });
    }

    @Test
    void aTopicThatIsForwardedWhileTheGapsAreSizedRefusesTheFailover() {
        scenario(1, () -> {
            startWithTransfer();
            CompletableFuture<MirrorResponse> failover = world.operator.async(() -> world.operator.stop("all"));
            world.run(100);
            ok(world.operator.forward("debits"));
            world.await("the failover's response", failover::isDone);
            assertThat(TargetWorld.refusal(failover.join())).containsOnly(StatusCode.CUT_FORWARDED);
            ok(world.operator.stop("all"));
            assertThat(Stops.receipt(world, "debits").cut()).isNull();
        });
    }

    @Test
    void aCutThatWouldDiscardMuchIsNotUsed() {
        scenario(1, () -> {
            startWithTransfer();
            halfTransfer();
            world.run(65_000);
            transfer();
            world.run(2_000);
            world.source.stopAll();

            assertCause(
                    ok(world.operator.stop("all")).notices(), StatusCode.CUT_NOT_USED, StatusCode.CUT_DISCARDS_MUCH);
            assertThat(Stops.receipt(world, "debits").partitions().get(0).truncated())
                    .isNull();
            assertThat(saysTorn("debits")).isTrue();
        });
    }

    @Test
    void aFailoverOfSomeTopicsWithoutTheCutIsNotRefused() {
        scenario(1, () -> {
            startWithTransfer();
            transfer();
            world.run(3_000);
            ok(world.operator.stop("clicks", Permit.COVERED_OFFSETS));
            assertThat(saysTorn("clicks")).isFalse();

            MirrorResponse response = ok(world.operator.stop("debits", Permit.COVERED_OFFSETS));
            assertThat(TargetWorld.codes(response.notices())).contains(StatusCode.CUT_WOULD_BE_SPENT);
            assertThat(saysTorn("debits")).isTrue();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"debits", "credits"})
    void topicsThatFailOverOneByOneReachTheSameCut(String first) {
        scenario(1, () -> {
            startWithTransfer();
            transfer();
            world.run(3_000);
            halfTransfer();
            world.source.stopAll();

            assertThat(TargetWorld.codes(ok(world.operator.stop(first)).notices()))
                    .contains(StatusCode.CUT_REACHED, StatusCode.CUT_TOPICS_TORN);
            world.run(30_000);
            ok(world.operator.stop("all"));
            assertThat(TOPICS).allMatch(topic -> Stops.receipt(world, topic).cut() != null);
            assertThat(Stream.of("debits", "credits"))
                    .allMatch(topic -> world.applications.countCommitted(new TopicPartition(topic, 0)) == 2);
        });
    }

    /** The group "job" has consumed one click in a transaction, and has a member on Kagami before the failover. Returns its epoch. */
    private int startApplicationEarly() {
        world.source.log("clicks", 0).appendBatch(5, 8);
        startWithTransfer();
        consumeInTransaction(1);
        world.run(5_000);
        world.source.stopAll();
        return world.applications.join("job", "clicks");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aMemberThatCameEarlyCannotCommitFromItsPosition(int nodes) {
        scenario(nodes, () -> {
            int epoch = startApplicationEarly();
            world.applications.commit("job", "member", epoch, "clicks", 0, 3);

            assertThat(TargetWorld.codes(ok(world.operator.stop("all")).notices()))
                    .contains(StatusCode.CUT_REACHED);
            assertThatThrownBy(() -> world.applications.commit("job", "member", epoch, "clicks", 0, 4))
                    .isInstanceOf(RequestFailed.class);
            assertThat(world.committed("job", "clicks", 0)).isOne();
        });
    }

    @Test
    void aCommitJustBeforeTheMembersRemovalIsSetBack() {
        scenario(1, () -> {
            int epoch = startApplicationEarly();
            world.world.node(1).data().slow(20);
            var failover = world.operator.async(() -> world.operator.stop("all"));
            assertThatThrownBy(() -> {
                        for (int commits = 0; commits < 2_000; commits++) {
                            world.applications.commit("job", "member", epoch, "clicks", 0, 3 + commits % 2);
                        }
                    })
                    .isInstanceOf(RequestFailed.class);
            world.await("the failover", failover::isDone);
            assertThat(Stops.receipt(world, "clicks").cut()).isNotNull();
            assertThat(world.committed("job", "clicks", 0)).isOne();
        });
    }

    @Test
    void offsetsInATransactionShowThatTheirTopicIsHidden() {
        scenario(1, () -> {
            world.source.hidden.put(Transactions.OFFSETS, Errors.UNKNOWN_TOPIC_OR_PARTITION);
            world.configs.put("groups.exclude", "job");
            startWithTransfer();
            consumeInTransaction(1);
            world.run(10_000);
            assertCause(errors("all"), StatusCode.CUT_ABSENT, StatusCode.CUT_TOPIC_HIDDEN);
        });
    }

    @Test
    void onlyAGroupShowsThatASourceWithoutAnOffsetsTopicAllowsNoCut() {
        scenario(1, () -> {
            world.source.hidden.put(Transactions.OFFSETS, Errors.UNKNOWN_TOPIC_OR_PARTITION);
            world.startMirror();
            assertThat(cutAbility().obstacle()).isNull();

            world.source.groups.commit("reader", "debits", 0, 0, -1);
            assertThat(cutAbility().obstacle()).isNotNull();

            world.source.hidden.clear();
            world.source.hidden.put(Transactions.STATES, Errors.UNKNOWN_TOPIC_OR_PARTITION);
            assertThat(cutAbility().obstacle()).isNull();
        });
    }

    private SourceAbility cutAbility() {
        return world.operator.check("all").abilities().stream()
                .filter(ability -> ability.name().equals(SourceAbility.CUT))
                .findFirst()
                .orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({"1, true", "1, false", "3, false"})
    void theFailoverAbortsATransactionThatHasEarlierOffsets(int nodes, boolean member) {
        scenario(nodes, () -> {
            startApplicationEarly();
            if (!member) {
                world.applications.leave("job");
            }
            Transaction early = world.applications.sendOffsets("job-1", "job", "clicks", 0, 3);
            Transaction other = world.applications.sendOffsets("other-1", "other", "clicks", 0, 3);

            assertThat(TargetWorld.codes(ok(world.operator.stop("all")).notices()))
                    .contains(StatusCode.CUT_REACHED);
            assertRefused(() -> world.applications.end(early, true), Errors.PRODUCER_FENCED);
            assertThat(world.applications.resume("job", "clicks", 0)).isOne();
            world.applications.end(other, true);
        });
    }

    @ParameterizedTest
    @CsvSource({"1, true", "3, true", "1, false"})
    void aConsumerThatIsNoMemberMustFetchAnOffsetThatTheFailoverHasReplaced(int nodes, boolean beyondCut) {
        scenario(nodes, () -> {
            world.source.log("clicks", 0).appendBatch(5, 8);
            startWithTransfer();
            consumeInTransaction(1);
            world.run(5_000);
            if (beyondCut) {
                halfTransfer();
                consumeInTransaction(2);
                world.run(10_000);
            }
            world.source.stopAll();
            assertThat(world.applications.resume("job", "clicks", 0)).isEqualTo(beyondCut ? 2 : 1);

            ok(world.operator.stop("all"));
            if (beyondCut) {
                assertRefused(
                        () -> world.applications.sendOffsets("job-1", "job", "clicks", 0, 3),
                        Errors.ILLEGAL_GENERATION);
                assertThat(world.applications.committed("job", "clicks", 0)).isOne();
                assertRefused(
                        () -> world.applications.sendOffsets("job-1", "job", "clicks", 0, 3),
                        Errors.ILLEGAL_GENERATION);
                assertThat(world.applications.resume("job", "clicks", 0)).isOne();
            }
            world.applications.end(world.applications.sendOffsets("job-1", "job", "clicks", 0, 3), true);
            assertThat(world.applications.resume("job", "clicks", 0)).isEqualTo(3);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aNewCoordinatorRefusesOneCommitUnlessTheOffsetWasFetchedAfterTheFailover(boolean fetches) {
        scenario(1, () -> {
            startApplicationEarly();
            world.applications.leave("job");
            world.applications.resume("job", "clicks", 0);
            world.crash(false);

            ok(world.operator.stop("all"));
            if (fetches) {
                assertThat(world.applications.committed("job", "clicks", 0)).isOne();
            } else {
                assertRefused(
                        () -> world.applications.sendOffsets("job-1", "job", "clicks", 0, 3),
                        Errors.ILLEGAL_GENERATION);
            }
            world.applications.end(world.applications.sendOffsets("job-1", "job", "clicks", 0, 3), true);
            assertThat(world.applications.resume("job", "clicks", 0)).isEqualTo(3);
        });
    }

    private static void assertRefused(ThrowingCallable request, Errors error) {
        assertThatThrownBy(request)
                .isInstanceOfSatisfying(
                        RequestFailed.class,
                        failed -> assertThat(failed.error()).isEqualTo(error));
    }

    /** What a {@code read_committed} consumer gets now. A fetch must agree with the listed end offset. */
    private int readable(String topic) {
        TopicPartition partition = new TopicPartition(topic, 0);
        Records records = world.applications.records;
        long end = world.applications.retry(
                () -> records.offset(partition, Records.LATEST, IsolationLevel.READ_COMMITTED));
        Records.Fetched beyond = records.fetch(partition, end, IsolationLevel.READ_COMMITTED, 1_000);
        assertThat(beyond.batches()).isEmpty();
        assertThat(beyond.data().lastStableOffset()).isEqualTo(end);
        return records.consume(partition, 0, end).size();
    }

    private void startWithHalfTransfer() {
        world.source.holes = 0;
        startWithTransfer();
        halfTransfer();
    }

    @ParameterizedTest
    @CsvSource({"1, false", "1, true", "3, false"})
    void aCommittedReaderNeverGetsWhatTheFailoverDrops(int nodes, boolean stopsCleanly) {
        scenario(nodes, () -> {
            startWithHalfTransfer();
            assertThat(readable("debits")).isOne();
            world.source.stopAll();
            world.run(120_000);
            assertThat(readable("debits")).isOne();
            if (stopsCleanly) {
                world.await("the shutdown", world.world.node(1).stop()::isDone);
                world.restartAll();
            } else {
                world.crash(false);
            }
            assertThat(world.applications
                            .retry(() ->
                                    world.applications.records.awaitCommitted(new TopicPartition("debits", 0), 2, 0))
                            .batches())
                    .as("before the node has the holds")
                    .isEmpty();
            assertThat(readable("debits")).isOne();

            ok(world.operator.stop("all"));
            assertThat(readable("debits")).isOne();
        });
    }

    @Test
    void aShareGroupWithReadCommittedWaitsForTheCutToo() {
        scenario(1, () -> {
            startWithHalfTransfer();
            world.applications.alterConfig(ConfigResource.Type.GROUP, "q", "share.isolation.level", "read_committed");
            world.applications.alterConfig(ConfigResource.Type.GROUP, "q", "share.auto.offset.reset", "earliest");
            ShareMember member = new ShareMember(world.applications.client, "q", "a");
            world.applications.retry(() -> member.join("debits"));
            assertThat(world.applications.retry(() -> member.fetch(new TopicPartition("debits", 0), 10, false, 3_000)))
                    .map(ShareMember.Delivery::offset)
                    .contains(0L)
                    .doesNotContain(2L);
        });
    }

    @Test
    void aWaitingFetchGetsATransferAsSoonAsTheCutHasIt() {
        scenario(3, () -> {
            world.source.holes = 0;
            startWithTransfer();
            TopicPartition debits = new TopicPartition("debits", 0);
            for (int transfers = 0; transfers < 5; transfers++) {
                long offset = world.source.log("debits", 0).end;
                transfer();
                long committedAtMs = world.nowMs();
                assertThat(world.applications
                                .records
                                .awaitCommitted(debits, offset, 8_000)
                                .batches())
                        .isNotEmpty();
                assertThat(world.nowMs() - committedAtMs).isLessThan(1_500);
            }
        });
    }

    @Test
    void theFirstTransactionOfANewTopicWaitsForTheCutToo() {
        scenario(1, () -> {
            world.configs.put("topics.include", ".*");
            startWithHalfTransfer();
            world.source.create("fees", 1);
            begin(bank, "fees");
            bank.end(true);
            world.await(
                    "the copy",
                    () -> world.log("fees", 0) != null && world.log("fees", 0).end() == 2);
            assertThat(readable("fees")).isZero();

            world.source.stopAll();
            world.crash(false);
            assertThat(readable("fees")).isZero();
        });
    }

    @Test
    void anotherImplementationHidesTheInternalTopicsThatItLacks() {
        scenario(1, () -> {
            transfer();
            world.source.versionsMax.put(ApiKeys.WRITE_TXN_MARKERS, -1);
            world.source.hidden.put(Transactions.STATES, Errors.UNKNOWN_TOPIC_OR_PARTITION);
            world.startMirror();
            world.run(5_000);
            assertCause(errors("all"), StatusCode.CUT_ABSENT, StatusCode.CUT_TOPIC_HIDDEN);
        });
    }

    @Test
    void recordsWithoutTransactionsDoNotWaitForTheCut() {
        scenario(1, () -> {
            world.source.holes = 0;
            startWithTransfer();
            world.source.hidden.put(Transactions.STATES, Errors.TOPIC_AUTHORIZATION_FAILED);
            world.run(6_000);
            world.source.log("debits", 0).appendBatch(3, 8);
            world.run(1_000);
            assertThat(readable("debits")).isEqualTo(4);
        });
    }

    @Test
    void readersWaitOnlyAMinuteAndTheFailoverThenKeepsWhatAnApplicationHasRead() {
        scenario(1, () -> {
            world.source.log("clicks", 0).appendBatch(5, 8);
            startWithTransfer();
            consumeInTransaction(1);
            world.run(5_000);
            halfTransfer();
            world.run(50_000);
            assertThat(readable("debits")).isOne();
            world.run(15_000);
            assertThat(readable("debits")).isEqualTo(2);

            world.source.stopAll();
            assertThat(TargetWorld.codes(
                            ok(world.operator.stop("all", Permit.DRY_RUN)).notices()))
                    .doesNotContain(StatusCode.CUT_NOT_USED);
            world.applications.join("job", "clicks");
            assertThat(Stops.result(world.operator.stop("all", Permit.CONSISTENT), "debits")
                            .causes())
                    .anyMatch(cause -> cause.is(StatusCode.CUT_STATE_AHEAD));
            assertCause(ok(world.operator.stop("all")).notices(), StatusCode.CUT_NOT_USED, StatusCode.CUT_STATE_AHEAD);
            assertThat(readable("debits")).isEqualTo(2);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aTransactionThatStaysOpenCostsOnlyItsOwnTopicTheCut(int transactionVersion) {
        scenario(1, () -> {
            bank = transactions.register("teller", 7_001, 0, transactionVersion);
            bank.initialize();
            TransactionalId job = transactions.register("job", 7_002, 0, transactionVersion);
            job.initialize();
            begin(job, "clicks");
            job.end(true);
            job.awaitCompletion();
            begin(job, "clicks");
            startWithTransfer();
            transfer();
            assertCause(errors("all"), StatusCode.CUT_ABSENT, StatusCode.CUT_WAITS_FOR_TRANSACTIONS);

            world.run(15_000);
            assertCause(errors("all"), StatusCode.CUT_INCOMPLETE, StatusCode.CUT_WAITS_FOR_TRANSACTIONS);
            assertThat(TargetWorld.codes(
                            ok(world.operator.stop("all", Permit.DRY_RUN)).notices()))
                    .contains(StatusCode.CUT_OMITS_TOPICS)
                    .doesNotContain(StatusCode.CUT_NOT_USED);
            assertThat(readable("clicks"))
                    .as("outside the cut, only the open transaction holds readers")
                    .isOne();

            job.end(true);
            world.run(10_000);
            assertThat(errors("all")).isEmpty();
        });
    }

    @Test
    void aTopicThatCannotBeStartedHoldsTheCutOnlyForAWhile() {
        scenario(1, () -> {
            world.configs.put("topics.include", ".*");
            startWithTransfer();
            world.source.hidden.put("audit", Errors.TOPIC_AUTHORIZATION_FAILED);
            world.source.create("audit", 1);
            begin(bank, "audit");
            bank.end(true);
            bank.awaitCompletion();
            transfer();
            world.run(20_000);
            assertThat(readable("debits")).isOne();

            world.run(25_000);
            assertThat(cut().ageMs()).isLessThan(5_000);
            assertThat(TargetWorld.codes(ok(world.operator.stop("all")).notices()))
                    .contains(StatusCode.CUT_REACHED, StatusCode.CUT_TOPICS_TORN);
        });
    }

    @ParameterizedTest
    @CsvSource({"30000, false, true", "660000, true, true", "660000, false, false"})
    void theSecondReceiptNamesATopicThatHasMissedLaterTransactions(long pauseMs, boolean continues, boolean torn) {
        scenario(1, () -> {
            startWithTransfer();
            transfer();
            world.run(3_000);
            ok(world.operator.stop("debits"));
            world.run(pauseMs);
            if (continues) {
                transfer();
                world.run(3_000);
            }
            ok(world.operator.stop("all"));
            assertThat(Stops.receipt(world, "credits").maySkip().contains(StatusCode.CUT_TOPICS_TORN.name()))
                    .isEqualTo(torn);
        });
    }

    @Test
    void aMirrorThatAsksForTheCutRefusesToDivideIt() {
        scenario(1, () -> {
            world.configs.put("failover.consistent", "true");
            startWithTransfer();
            transfer();
            world.run(3_000);
            assertThat(Stops.result(world.operator.stop("debits"), "debits").causes())
                    .anyMatch(cause -> cause.is(StatusCode.CUT_WOULD_BE_SPENT));
        });
    }

    @Test
    void aDrainTearsNothing() {
        scenario(1, () -> {
            startWithTransfer();
            ok(world.operator.drain("all", 60_000));
            assertThat(TOPICS).noneMatch(this::saysTorn);
        });
    }

    /** A cluster that was filled by a move has transactions in its logs before it has a coordinator. */
    @ParameterizedTest
    @ValueSource(strings = {Transactions.OFFSETS, Transactions.STATES})
    void anInternalTopicThatDoesNotExistYetCountsAsEmptyUntilItIsUsed(String internal) {
        scenario(1, () -> {
            transfer();
            world.source.hidden.put(internal, Errors.UNKNOWN_TOPIC_OR_PARTITION);
            world.startMirror();
            world.run(5_000);
            assertThat(errors("all")).isEmpty();

            if (internal.equals(Transactions.STATES)) {
                transfer();
            } else {
                world.source.groups.commit("reader", "debits", 0, 1, -1);
            }
            world.run(80_000);
            assertCause(errors("all"), StatusCode.CUT_ABSENT, StatusCode.CUT_TOPIC_HIDDEN);

            world.source.hidden.clear();
            world.run(15_000);
            assertThat(errors("all")).isEmpty();
        });
    }
}
