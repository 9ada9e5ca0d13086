package io.kagami.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.soak.Checker.Receipt;
import io.kagami.it.soak.Checker.Seen;
import io.kagami.it.soak.Checker.Write;
import io.kagami.it.soak.Findings.Kind;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Ports;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.ClientProperties;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** The manual's procedures. Each begins and ends with the applications on Kafka, and with Kagami as a healthy standby. */
final class Episodes implements AutoCloseable {
    enum Episode {
        TOPICS,
        DRILL,
        RECOVERY,
        MIGRATION,
        FAILOVER,
        UNDO,
        ACCEPT,
        EXPIRY,
        MOVE
    }

    private final Sites sites;
    private final Random random;
    private final Findings findings;
    private final Checker checker;
    private final Applications production;
    private final Commands commands;
    private final Faults faults;
    private final Topics topics;
    private final Decisions decisions;
    private final PrefixedMirror prefixed;
    private int recoveries;
    private boolean readOffloaded;

    Episodes(Sites sites, Random random, Findings findings) throws IOException {
        this.sites = sites;
        this.random = random;
        this.findings = findings;
        checker = new Checker(findings, System::currentTimeMillis);
        production = new Applications(checker, findings);
        commands = new Commands(sites.nodes.client(), findings);
        faults = new Faults(sites.nodes, random, findings);
        topics = new Topics(sites.kafka.admin(), sites.onKafka, checker);
        decisions = new Decisions(sites, commands, faults, random, findings);
        prefixed = new PrefixedMirror(sites, commands, findings);
    }

    void setUp() throws Exception {
        production.start(Role.ALL, sites.onKafka);
        Path mirrorFile = sites.mirrorFile();
        commands.run("users import --kafka-metadata", sites.kafka.process().dataOf(1));
        production.awaitProgress();
        commands.mirrors("create", "--mirror-config", mirrorFile);
        prefixed.start();
        commands.awaitReady();
    }

    void run(Episode episode) throws Exception {
        switch (episode) {
            case TOPICS -> changeTopicsOnKafka();
            case DRILL -> drill();
            case RECOVERY -> recover();
            case MIGRATION -> migrate();
            case FAILOVER -> failOver();
            case UNDO -> decisions.undo();
            case ACCEPT -> decisions.accept();
            case EXPIRY -> decisions.expire();
            case MOVE -> {
                faults.strike();
                new Move(sites, findings).run(random);
            }
        }
        faults.heal();
        production.awaitProgress();
        commands.reviewLedger();
        commands.awaitReady();
        commands.mirrors("verify");
        prefixed.check();
        // The samples after an episode are comparable only with balanced leaders.
        commands.run("topics elect --type preferred");
        audit(checker, sites.onKafka, sites.onKagami);
        commands.awaitReady();
        faults.reviewFencings();
    }

    void finish() {
        if (!readOffloaded) {
            Eventually.within(Commands.PATIENCE)
                    .alias("an offloaded segment")
                    .pollInterval(Duration.ofSeconds(3))
                    .until(this::hasOffloaded);
        }
        production.stop(Role.ALL);
        audit(checker, sites.onKafka, sites.onKafka);
        audit(checker, sites.onKafka, sites.onKagami);
        commands.run("bucket verify --config", sites.nodes.node(Faults.SURVIVOR).configFile());
        prefixed.finish();
        faults.reviewFencings();
    }

    private void changeTopicsOnKafka() {
        faults.strike();
        String deleted = topics.change(sites.kafka.admin(), sites.onKafka);
        Topics.delete(sites.kafka.admin(), deleted);
        faults.strike();
        commands.mirrors("failover", "--topics", deleted);
        faults.heal();
        Topics.delete(sites.nodes.admin(), deleted);
    }

    private void drill() {
        faults.strike();
        testCopies(commands, sites.onKagami);
        Sites.awaitUnused(sites.nodes.admin());
        faults.strike();
        commands.mirrors("restore", "--topics", topics.names());
    }

    /** The drill from the backup. */
    private void recover() throws Exception {
        String address = "127.0.0.1:" + Ports.free();
        KagamiProcess node = sites.emptyNode("recovered-" + ++recoveries, address);
        Path config = node.configFile();
        long startMs = System.currentTimeMillis();
        faults.strike();
        // An earlier point could be from the middle of the previous episode.
        sites.awaitPointAfter(startMs);
        try (node) {
            commands.run("bucket recover --config", config);
            node.start();
            Commands recovered = new Commands(sites.nodes.client().with("bootstrap.servers", address), findings);
            testCopies(recovered, sites.onKagami.with("bootstrap.servers", address));
            recovered.reviewLedger("QUORUM_RECOVERED");
        }
        TestDirs.remove(node.data());
        for (Json pin : commands.json("bucket list", "--config", config)
                .items("clusters")
                .get(0)
                .items("pins")) {
            if (pin.text("name").startsWith("used-by-")) {
                commands.run("bucket pin", pin.text("name"), "--off", "--accept-loss", "--config", config);
            }
        }
    }

    /** Fails over and runs copies of the applications, while production stays on Kafka. */
    private void testCopies(Commands cluster, ClientProperties client) {
        Map<TopicPartition, Receipt> receipts = failOverAll(cluster);
        Checker fork = checker.fork();
        fork.failedOver(Records.read(client, ends(client)), receipts);
        try (Applications copies = new Applications(fork, findings)) {
            copies.start(Role.ALL, client);
            copies.awaitProgress();
            faults.heal();
            copies.stop(Role.ALL);
        }
        audit(fork, client, client);
    }

    private void migrate() {
        commands.mirrors("forward", "--topics", Role.SHOP.topic + "," + Role.TRACKER.topic);
        faults.strike();
        List<Role> order = new ArrayList<>(Role.PLAIN);
        Collections.shuffle(order, random);
        for (Role role : order) {
            production.stop(List.of(role));
            production.start(List.of(role), sites.onKagami);
            production.awaitProgress();
        }
        // The drain waits for up to 30 seconds after the last direct write.
        faults.strikeAfter(random.nextInt(20_000));
        production.stop(Role.EXACTLY_ONCE);
        commands.mirrors("drain", "--topics", topics.names(), "--timeout", "3m");
        production.start(Role.EXACTLY_ONCE, sites.onKagami);
        runOnKagami();
        failBack("--topics", topics.names());
    }

    private void failOver() {
        // The fault makes some partitions lag when Kafka is lost.
        faults.strikeAfter(0);
        Faults.pass(random.nextInt(500, 4_000));
        Report.say("Killing Kafka");
        sites.kafka.process().kill(1);
        production.abandon();
        if (random.nextBoolean()) {
            faults.strike();
        }
        Map<TopicPartition, Receipt> receipts = failOverAll(commands);
        List<Write> lost = checker.failedOver(Records.read(sites.onKagami, ends(sites.onKagami)), receipts);
        findings.count("recordsLostInFailovers", lost.size());
        production.start(Role.ALL, sites.onKagami);
        production.awaitProgress();

        Report.say("Starting Kafka");
        sites.kafka.process().resume(1);
        runOnKagami();
        Sites.awaitUnused(sites.kafka.admin());
        failBack("--topics", topics.names(), "--recreate");
        faults.heal();
        Set<Long> salvaged = commands.salvaged(commands.reviewLedger());
        lost.stream()
                .filter(write -> !salvaged.contains(write.number()))
                .forEach(write -> findings.add(Kind.LOST, write + " was only on Kafka, and is not kept"));
    }

    private Map<TopicPartition, Receipt> failOverAll(Commands cluster) {
        long startMs = System.currentTimeMillis();
        cluster.mirrors("failover", "--topics", "all");
        Map<TopicPartition, Receipt> receipts = cluster.receipts(startMs);
        assertThat(receipts).as("the receipts").containsOnlyKeys(topics.partitions());
        return receipts;
    }

    private void runOnKagami() {
        production.awaitProgress();
        faults.heal();
        String deleted = topics.change(sites.nodes.admin(), sites.onKagami);
        Topics.delete(sites.kafka.admin(), deleted);
        Topics.delete(sites.nodes.admin(), deleted);
        faults.strike();
        audit(checker, sites.onKagami, sites.onKagami);
        faults.heal();
        production.awaitProgress();
    }

    private void failBack(Object... pushOptions) {
        faults.strike();
        commands.push(pushOptions);
        sites.allowWritesOnKafka(false);
        faults.heal();
        commands.awaitPushed(ends(sites.onKagami));
        commands.mirrors("verify");
        production.awaitProgress();
        production.stop(Role.ALL);
        faults.strike();
        commands.mirrors("handover", "--topics", topics.names(), "--timeout", "3m");
        sites.allowWritesOnKafka(true);
        production.start(Role.ALL, sites.onKafka);
        audit(checker, sites.onKafka, sites.onKafka);
    }

    /** Reads from a cluster all that the topics' owner has now. */
    private void audit(Checker judge, ClientProperties owner, ClientProperties cluster) {
        if (cluster.equals(sites.onKagami) && hasOffloaded()) {
            readOffloaded = true;
            findings.count("auditsOfOffloadedRecords", 1);
        }
        long startMs = System.currentTimeMillis();
        List<Seen> content = Records.read(cluster, ends(owner));
        judge.audit(content, startMs);
        findings.count("audits", 1);
        Report.say("Audited " + content.size() + " records on " + cluster.address());
    }

    private boolean hasOffloaded() {
        return Records.offsets(sites.onKagami, List.of(Topics.OFFLOADING), OffsetSpec.earliestLocal())
                        .get(Topics.OFFLOADING)
                > 0;
    }

    private Map<TopicPartition, Long> ends(ClientProperties cluster) {
        return Records.offsets(cluster, topics.partitions(), OffsetSpec.latest());
    }

    @Override
    public void close() {
        try (faults;
                prefixed) {
            production.close();
        }
    }
}
