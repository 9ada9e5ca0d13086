package io.kagami.it.cutover;

import static io.kagami.it.cutover.Clusters.MIRROR;
import static io.kagami.it.cutover.MigrationHistory.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Seed;
import io.kagami.it.support.Sources;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Test;

/**
 * A {@link Bank} runs on Kafka before its mirror starts, loses Kafka and a Kagami node, and stays exact through a consistent failover, a restore, a
 * second failover and a failback. All runs share the clusters.
 */
@FullTier
class ConsistentFailoverIT {
    private static final int RUNS = Integer.getInteger("consistent.runs", 1);
    private static final List<String> ALL = List.of("all");
    private static final List<Integer> NODES = List.of(1, 2, 3);
    private static final int SESSION_MS = 4_000;
    private static final Map<String, String> SHORT_TIMEOUTS =
            Map.of("broker.session.timeout.ms", Integer.toString(SESSION_MS), "group.min.session.timeout.ms", "1000");
    private static final String[] PUSH_ACLS = {
        "ALLOW kagami WRITE TOPIC bank*",
        "ALLOW kagami ALTER_CONFIGS TOPIC bank*",
        "ALLOW kagami CREATE TOPIC bank*",
        "ALLOW kagami DELETE TOPIC bank*",
        "ALLOW kagami READ GROUP bank*",
        "ALLOW kagami ALTER CLUSTER kafka-cluster"
    };

    /** When the Kagami node is killed. */
    private enum Moment {
        BEFORE_THE_SOURCE,
        WITH_THE_SOURCE,
        DURING_THE_FAILOVER
    }

    private record Disaster(Moment moment, boolean ofCoordinator) {}

    private final Random random = Seed.random("ConsistentFailoverIT");
    private final Clusters clusters = new Clusters();
    private MirrorCommands mirrors;

    @Test
    void exactlyOnceApplicationsStayExact() throws Exception {
        List<Disaster> disasters = new ArrayList<>(Stream.of(Moment.values())
                .flatMap(moment -> Stream.of(new Disaster(moment, true), new Disaster(moment, false)))
                .toList());
        Collections.shuffle(disasters, random);
        List<String> classPath = Bank.compile();
        try (clusters) {
            say("starting the clusters");
            clusters.startWithoutMirror("consistent", Sources.NEWEST, SHORT_TIMEOUTS);
            mirrors = new MirrorCommands(clusters);
            Bank.grantAcls(clusters);
            for (int run = 1; run <= RUNS; run++) {
                long began = System.nanoTime();
                Disaster disaster = disasters.get((run - 1) % disasters.size());
                say("run " + run + " of " + RUNS + ": " + disaster);
                try (Bank bank = new Bank("bank" + run, classPath, clusters.applications())) {
                    List<String> early = startAndMirror(bank);
                    survive(disaster, bank, early);
                    restore(bank);
                    failBack(bank, early);
                    removeMirrorAndTopics(bank);
                }
                say("run " + run + " has passed in " + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began)
                        + " s");
            }
        }
    }

    /** Returns the statements from before the mirror. Each has a random text, so no recomputed one equals it. */
    private List<String> startAndMirror(Bank bank) throws Exception {
        Fill.create(clusters.kafka().plaintext(), bank.topicsToCreate());
        bank.start(Side.KAFKA);
        List<String> early = bank.awaitStatements(Side.KAFKA);
        say("creating the mirror");
        try (Operator operator = clusters.operator()) {
            SourceAccess.createMirror(operator, MIRROR, clusters.kafka(), Map.of("failover.consistent", "true"));
            operator.done(PrivateApi.START_MIRROR_TOPICS, MIRROR, String.join(",", bank.topics()));
        }
        mirrors.awaitCut();
        return early;
    }

    private void survive(Disaster disaster, Bank bank, List<String> early) throws IOException {
        int victim = victim(disaster.ofCoordinator());
        pauseUpTo(3_000);
        if (disaster.moment() == Moment.BEFORE_THE_SOURCE) {
            kill(Side.KAGAMI, victim);
            // The source may end before or after the node's partitions have new leaders.
            pauseUpTo(2 * SESSION_MS);
        }
        killSource(disaster.moment() == Moment.WITH_THE_SOURCE ? List.of(victim) : List.of());
        bank.close();

        CompletableFuture<Cli.Result> failover =
                CompletableFuture.supplyAsync(() -> mirrors.attempt("failover", ALL, "--consistent"));
        if (disaster.moment() == Moment.DURING_THE_FAILOVER) {
            awaitStopping(failover);
            pauseUpTo(200);
            kill(Side.KAGAMI, victim);
        }
        failover.join().ok();
        assertReceiptsHaveCut(bank, victim % NODES.size() + 1);

        bank.startLastTransfers(Side.KAGAMI);
        CompletableFuture<Bank.Books> books = CompletableFuture.supplyAsync(() -> bank.finish(Side.KAGAMI));
        // Kafka takes about as long to start as the applications take to finish.
        clusters.kafka().process().resumeAll();
        assertExact(books.join(), early);
        clusters.restart(Side.KAGAMI, victim);
        clusters.awaitInSync(Side.KAFKA);
    }

    private int victim(boolean coordinator) {
        List<TopicPartitionInfo> shards = clusters.partitions(Side.KAGAMI, List.of("__mirror_state"));
        int leader = shards.get(Math.floorMod(MIRROR.hashCode(), shards.size()))
                .leader()
                .id();
        int other = (leader + random.nextInt(NODES.size() - 1)) % NODES.size() + 1;
        return coordinator ? leader : other;
    }

    /** The brokers end one after the other, so that the mirror has more of some partitions than of others. */
    private void killSource(List<Integer> kagamiNodes) {
        List<Runnable> kills = new ArrayList<>();
        NODES.forEach(node -> kills.add(() -> kill(Side.KAFKA, node)));
        kagamiNodes.forEach(node -> kills.add(() -> kill(Side.KAGAMI, node)));
        Collections.shuffle(kills, random);
        for (Runnable kill : kills) {
            pauseUpTo(400);
            kill.run();
        }
    }

    private void awaitStopping(CompletableFuture<?> failover) {
        try (Operator operator = clusters.operator()) {
            Eventually.within(PATIENCE)
                    .pollInterval(Duration.ofMillis(20))
                    .until(() -> failover.isDone()
                            || operator.describe(MIRROR).topics().stream()
                                    .flatMap(topic -> topic.partitions().stream())
                                    .anyMatch(partition -> "STOPPING".equals(partition.state())
                                            || "STOPPED".equals(partition.state())));
        }
    }

    /** Kagami discards the applications' work, and gets what only Kafka had. */
    private void restore(Bank bank) {
        clusters.abortOpenTransactionsOnKafka();
        mirrors.run("restore", bank.topics());
        mirrors.run("verify", bank.topics());
        mirrors.awaitCut();
    }

    /** The applications continue from the restored records and offsets. One topic gets a tail on Kafka, so the push must recreate it. */
    private void failBack(Bank bank, List<String> early) throws IOException {
        mirrors.run("failover", ALL, "--consistent");
        assertReceiptsHaveCut(bank, 1);
        Fill.one(clusters.kafka().plaintext(), bank.topics().get(random.nextInt(Bank.OWN_TOPICS.size())));
        TestAcls.create(clusters.kafka().admin(), PUSH_ACLS);
        bank.startLastTransfers(Side.KAGAMI);
        Bank.Books onKagami = bank.finish(Side.KAGAMI);
        assertExact(onKagami, early);

        clusters.kafka().awaitMetadata();
        mirrors.run("push", bank.topics(), "--recreate");
        mirrors.run("handover", bank.topics(), "--timeout", "2m");
        TestAcls.delete(clusters.kafka().admin(), PUSH_ACLS);
        bank.startLastTransfers(Side.KAFKA);
        Bank.Books onKafka = bank.finish(Side.KAFKA);
        assertExact(onKafka, onKagami.statements());
        mirrors.awaitMirrored(bank.topics());
        Eventually.succeeds(PATIENCE, () -> assertThat(bank.books(Side.KAGAMI)).isEqualTo(onKafka));
    }

    private void removeMirrorAndTopics(Bank bank) {
        try (Operator operator = clusters.operator()) {
            operator.done(PrivateApi.STOP_MIRROR_TOPICS, MIRROR, String.join(",", bank.topics()), "force");
            operator.delete(MIRROR);
        }
        for (Side side : Side.values()) {
            Fill.get(clusters.admin(side).deleteTopics(bank.topics()).all());
        }
    }

    private void assertReceiptsHaveCut(Bank bank, int node) {
        try (Operator operator = clusters.operator(node)) {
            assertThat(bank.topics()).map(operator::receipts).allSatisfy(receipts -> assertThat(receipts)
                    .isNotEmpty()
                    .allMatch(each -> each.get("cut") != null));
            say("the ledger has "
                    + bank.topics().stream()
                            .flatMap(topic -> operator.ledger(topic).stream())
                            .map(entry -> entry.get("kind"))
                            .collect(Collectors.groupingBy(kind -> kind, Collectors.counting())));
        }
    }

    private static void assertExact(Bank.Books books, List<String> earlierStatements) {
        books.assertExact();
        assertThat(new HashSet<>(books.statements())).containsAll(earlierStatements);
        say(books.transfers().size() + " transfers are booked exactly once");
    }

    private void kill(Side side, int node) {
        say("killing " + side + " node " + node);
        clusters.kill(side, node);
    }

    private void pauseUpTo(int ms) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextInt(ms)));
    }

    private static void say(String text) {
        Announce.say(LocalTime.now(ZoneId.systemDefault()) + " " + text);
    }
}
