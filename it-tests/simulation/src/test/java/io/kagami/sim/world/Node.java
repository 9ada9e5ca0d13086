package io.kagami.sim.world;

import io.kagami.broker.Broker;
import io.kagami.broker.BrokerAccess;
import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.log.LogName;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileCache;
import io.kagami.sim.disk.SimFileSystem;
import io.kagami.sim.runtime.Scheduler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** A machine that runs the real {@link Broker}. Nothing restarts it by itself. */
public final class Node {
    public static final String CONFIG = "/etc/server.properties";
    public static final String DATA = "/data";
    public static final String METADATA = "/metadata";
    public static final int PORT = 9092;
    public static final int CONTROLLER_PORT = 9093;

    /** Like a service manager, the node is killed if it takes longer to stop. */
    private static final long STOP_MS = 90_000;

    private final int id;
    private final Machine machine;
    private final Scheduler scheduler;
    private final MetadataAuditor auditor;
    private final StepAudit steps;
    private final Map<String, String> settings = new TreeMap<>();
    private MachineProcess process;
    private Broker broker;
    private Disk disk;
    private boolean freshDamage;
    private boolean stopping;
    private Predicate<Throwable> expectedFailure = failure -> false;

    Node(int id, Machine machine, Scheduler scheduler, MetadataAuditor auditor, StepAudit steps) {
        this.steps = steps;
        this.auditor = auditor;
        this.id = id;
        this.machine = machine;
        this.scheduler = scheduler;
    }

    public int id() {
        return id;
    }

    public String rack() {
        return "rack-" + id;
    }

    public Machine machine() {
        return machine;
    }

    public Drive data() {
        return machine.drive(DATA);
    }

    /** It may be the data disk. */
    public Drive metadata() {
        return machine.drive(settings.get("metadata.log.dir").startsWith(METADATA) ? METADATA : DATA);
    }

    public String address(int port) {
        return machine.address().getHostAddress() + ":" + port;
    }

    /** The server file of the next start. */
    public Map<String, String> settings() {
        return settings;
    }

    /** The latest process, which may have ended; null before the first start. */
    public MachineProcess process() {
        return process;
    }

    public boolean running() {
        return process != null && process.alive();
    }

    /** Whether the start has finished and no stop has begun. */
    public boolean ready() {
        return running() && broker != null && !stopping;
    }

    /** For checks, which must only read. The node must be ready. */
    public RaftCluster cluster() {
        return BrokerAccess.cluster(broker);
    }

    /** For checks, which must only read. The node must be ready. */
    public PartitionTable partitions() {
        return BrokerAccess.partitions(broker);
    }

    /** The node must be ready. */
    public Broker broker() {
        return broker;
    }

    /** Reads in the node's process, because an age depends on its clock. The node must be ready. */
    public double mirrorGauge(String name, String... tags) {
        return process.call(() -> BrokerAccess.metrics(broker)
                .get("kagami.mirror." + name)
                .tags(tags)
                .gauge()
                .value());
    }

    /** The node must be ready. */
    public long fetchBytesInFlight() {
        return BrokerAccess.fetchBytesInFlight(broker);
    }

    /** For checks, which must only read. The node must be ready. */
    public Repairs repairs() {
        return BrokerAccess.repairs(broker);
    }

    /** Closes the files of idle segments, as two checkpoints would. The node must be ready. */
    public CompletableFuture<?> evictFiles() {
        return process.start("evict", () -> {
            FileCache cache = disk.cache(process.path(DATA));
            cache.evictIdle();
            cache.evictIdle();
            return null;
        });
    }

    /** Makes every log store a resume point now, as its schedule would later. The node must be ready. */
    public void storeResumePoints() {
        PartitionTable table = partitions();
        var unused = process.start("resume points", () -> {
            table.upkeep()
                    .storeResumePoints(table.replicas().stream()
                            .map(replica -> new LogName(replica.topic(), replica.partition()))
                            .toList());
            return null;
        });
    }

    /** Whether bytes were damaged so soon after their append that a fetch does not verify them. */
    public boolean hasFreshDamage() {
        return freshDamage;
    }

    public void setFreshDamage(boolean present) {
        freshDamage = present;
    }

    /** A node that ends by itself fails the simulation, unless this accepts the cause. */
    public void expectFailure(Predicate<Throwable> cause) {
        expectedFailure = cause;
    }

    /** Does not wait, and does nothing if the node runs. */
    public void start() {
        if (running()) {
            return;
        }
        note("starts");
        writeConfig();
        MachineProcess started = machine.newProcess("node " + id);
        process = started;
        broker = null;
        stopping = false;
        started.start(
                        "main",
                        () -> BrokerAccess.start(
                                BrokerConfig.load(started.path(CONFIG), List.of()),
                                started.wallClock(),
                                (what, failure) -> exit(started, what, failure),
                                real -> {
                                    disk = started.files().mapped(real);
                                    return disk;
                                }))
                .whenComplete((result, failure) -> {
                    if (failure == null) {
                        broker = result;
                        started.spawn(
                                "audit",
                                () -> BrokerAccess.cluster(result).listen((before, after) -> {
                                    auditor.check(after);
                                    steps.onApplied(this, after);
                                }));
                    } else {
                        exit(started, "The start failed", failure);
                    }
                });
    }

    /** Stores the settings in {@link #CONFIG}, as each start does. */
    public void writeConfig() {
        try (SimFileSystem files = machine.files()) {
            Files.write(
                    files.getPath(CONFIG),
                    settings.entrySet().stream().map(Object::toString).toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        machine.drive("/etc").volume().sync();
    }

    private void exit(MachineProcess failed, String what, Throwable failure) {
        if (failed.alive()) {
            note("exits: " + what + ": " + failure);
            if (!expectedFailure.test(failure)) {
                scheduler.fail(new Violation(Invariant.NO_CRASH, "Node " + id + " ended: " + what, failure));
            }
            failed.kill();
        }
    }

    /** As {@code kill -9}; the page cache survives. */
    public void kill() {
        if (running()) {
            note("is killed");
            process.kill();
        }
    }

    /** As SIGTERM, which ends a process at once while it starts. The result completes when the process has ended. */
    public CompletableFuture<Void> stop() {
        MachineProcess stopped = process;
        if (ready()) {
            note("stops");
            stopping = true;
            Broker closing = broker;
            stopped.spawn("shutdown", () -> {
                closing.close();
                stopped.kill();
            });
            scheduler.after(STOP_MS, stopped::kill);
        } else if (!stopping) {
            kill();
        }
        return stopped.exited();
    }

    private void note(String text) {
        scheduler.trace().note(this, text);
    }

    @Override
    public String toString() {
        return "node " + id;
    }
}
