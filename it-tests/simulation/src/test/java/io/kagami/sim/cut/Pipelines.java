package io.kagami.sim.cut;

import io.kagami.mirror.core.PartitionName;
import io.kagami.sim.cut.Unit.Output;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.source.Cleaner;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.world.MachineProcess;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/**
 * Applications on the source. An exactly-once chain routes {@link #INPUT} by key to {@link #REPARTITION}, and from there updates {@link #CHANGELOG} and
 * writes {@link #OUTPUT}. A plain group copies {@link #TICKS} to {@link #COPIES} at least once.
 */
public final class Pipelines {
    public static final String INPUT = "transfers";
    public static final String REPARTITION = "totals-repartition";
    public static final String CHANGELOG = "totals-changelog";
    public static final String OUTPUT = "totals";
    public static final String TICKS = "ticks";
    public static final String COPIES = "ticks-copy";
    public static final List<String> TOPICS = List.of(INPUT, REPARTITION, CHANGELOG, OUTPUT, TICKS, COPIES);

    /** The settings with which the destination's retention and compaction run within a seed. */
    public static final Map<String, String> SETTINGS =
            Map.of("log.retention.check.interval.ms", "1000", "log.cleaner.backoff.ms", "1000");

    static final String ROUTER = "router";
    static final String COUNTER = "counter";
    static final String COPIER = "copier";

    private static final int TASKS = 2;
    private static final int KEYS = 6;
    private static final int POLL_RECORDS_MAX = 6;
    private static final int CRASH_MS_MAX = 1_200;
    private static final int CHECKPOINT_MS_MAX = 8_000;
    private static final long FIRST_PRODUCER_ID = 60_000;

    public static final List<TopicPartition> PARTITIONS = TOPICS.stream()
            .flatMap(topic ->
                    IntStream.range(0, partitions(topic)).mapToObj(number -> new TopicPartition(topic, number)))
            .toList();

    public final Churn churn;

    private final PipelineMix mix;
    private final MirrorWorld world;
    private final Source source;
    private final Target target;
    private final Transactions transactions;
    private final Random random;
    private final MachineProcess process;
    private final List<Unit> units = new ArrayList<>();
    private final Map<String, Output> outputs = new HashMap<>();

    /** By key, the last committed record of the changelog. */
    private final Map<String, Output> totals = new HashMap<>();

    private final List<TransactionalId> producers = new ArrayList<>();
    private boolean held;
    private int busy;

    /** One input partition of a stage. */
    private static final class Task {
        final TopicPartition input;
        TransactionalId owner;
        boolean running;
        Unit last;

        Task(TopicPartition input) {
            this.input = input;
        }
    }

    /** Creates the topics, and starts the applications. */
    public Pipelines(MirrorWorld world, Target target, Transactions transactions, PipelineMix mix) {
        this.world = world;
        this.source = world.source;
        this.target = target;
        this.transactions = transactions;
        this.mix = mix;
        this.random = new Random(world.random.nextLong());
        this.process = world.world.newMachine("pipelines").newProcess("pipelines");
        transactions.markerMsMax = mix.markerMsMax();
        transactions.duplicates = mix.duplicates();
        transactions.withdrawals = mix.mishaps() / 4;
        TOPICS.forEach(this::create);
        this.churn = new Churn(world, random);
        if (mix.churns()) {
            startChurnedApplications();
        }
        TransactionalId feeder = register("feeder");
        repeat(feeder::initialize, () -> 2 * mix.pauseMsMax(), () -> feed(feeder));
        TransactionalId notifier = register("notifier");
        repeat(notifier::initialize, mix::pauseMsMax, () -> announce(notifier));
        repeat(() -> {}, mix::pauseMsMax, this::writePlain);
        repeat(() -> {}, mix::pauseMsMax, this::copy);
        startStage(ROUTER, INPUT);
        startStage(COUNTER, REPARTITION);
        if (mix.compactsMs() > 0) {
            repeat(() -> {}, () -> 2 * mix.compactsMs(), () -> source.logs(CHANGELOG)
                    .forEach(log -> Cleaner.compact(log, random.nextInt(4))));
        }
        if (mix.purgesMs() > 0) {
            repeat(() -> {}, () -> 2 * mix.purgesMs(), this::purge);
        }
    }

    private void startChurnedApplications() {
        churn.begin();
        source.groups.streamsGroups.add(COUNTER);
        TransactionalId booker = register("booker");
        repeat(booker::initialize, mix::pauseMsMax, () -> book(booker, mix.openMsMax()));
        if (random.nextBoolean()) {
            TransactionalId job = register("job");
            repeat(job::initialize, mix::pauseMsMax, () -> book(job, CHECKPOINT_MS_MAX));
        }
        repeat(() -> {}, mix::pauseMsMax, () -> churn.any(Churn.Kind.PLAIN).ifPresent(this::writePlain));
    }

    /** The fixed topics, and every name that the churn has used. */
    public List<String> topics() {
        return Stream.concat(TOPICS.stream(), churn.names().stream()).toList();
    }

    private static int partitions(String topic) {
        return List.of(INPUT, REPARTITION, CHANGELOG).contains(topic) ? TASKS : 1;
    }

    private void create(String topic) {
        source.create(topic, partitions(topic));
        Map<String, String> configs = new TreeMap<>();
        if (topic.equals(CHANGELOG)) {
            configs.putAll(
                    Map.of("cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0.01", "segment.ms", "1500"));
        } else if (expires(topic)) {
            configs.putAll(Map.of("retention.ms", Integer.toString(mix.retentionMs()), "segment.ms", "1500"));
        }
        source.configs.put(topic, configs);
    }

    /** Whether retention deletes its records, consumed or not. */
    boolean expires(String topic) {
        return mix.retentionMs() >= 0 && (topic.equals(INPUT) || topic.equals(OUTPUT));
    }

    private TransactionalId register(String id) {
        producers.add(transactions.register(
                id,
                FIRST_PRODUCER_ID + producers.size(),
                mix.overflows() ? Short.MAX_VALUE - 2 - random.nextInt(30) : -1,
                PipelineMix.pick(random, mix.versions())));
        return producers.get(producers.size() - 1);
    }

    private void repeat(Runnable first, IntSupplier pauseMsMax, Runnable step) {
        process.spawn("application", () -> {
            first.run();
            while (process.alive()) {
                world.world.sleep(random.nextInt(pauseMsMax.getAsInt()));
                if (!held) {
                    busy++;
                    step.run();
                    busy--;
                }
            }
        });
    }

    /** No application begins another step. */
    public void pause() {
        held = true;
    }

    /** Returns when every application has finished its step, and every transaction is complete. */
    public void hold() {
        pause();
        world.await("the pipelines", () -> busy == 0);
        producers.forEach(TransactionalId::awaitCompletion);
    }

    public void release() {
        held = false;
    }

    /** Lets the mirror lag behind some partitions, each by its own time of up to so long. */
    public void delayFetches(int msMax) {
        PARTITIONS.forEach(
                partition -> log(partition).delayMs = random.nextInt(3) == 0 ? random.nextInt(msMax + 1) : 0);
    }

    /** In the order of their start. */
    List<Unit> units() {
        return units;
    }

    /** Null for a record that no application has written. */
    Output output(Record record) {
        return record.hasValue() ? outputs.get(Utils.utf8(record.value())) : null;
    }

    private SourceLog log(TopicPartition partition) {
        return source.log(partition.topic(), partition.partition());
    }

    private boolean mishap(double factor) {
        return random.nextDouble() < factor * mix.mishaps();
    }

    private Unit begin(TransactionalId producer, String group) {
        TransactionalId.Transaction transaction = producer == null ? null : producer.begin();
        units.add(new Unit("u" + units.size(), transaction, group));
        return units.get(units.size() - 1);
    }

    private Output add(Unit unit, String topic, String key) {
        return add(unit, topic, random.nextInt(source.logs(topic).size()), key);
    }

    private Output add(Unit unit, String topic, int partition, String key) {
        Output output = new Output("r" + outputs.size(), unit, source.topics.get(topic), partition, key);
        outputs.put(output.name, output);
        unit.outputs.add(output);
        return output;
    }

    private String anyKey() {
        return "k" + random.nextInt(KEYS);
    }

    private SimpleRecord encode(Output output) {
        return new SimpleRecord(source.env.wallMs(), Utils.utf8(output.key), Utils.utf8(output.name));
    }

    /** The chain's input comes with and without transactions, and its output topic has a plain writer too. */
    private void writePlain() {
        writePlain(PipelineMix.pick(random, List.of(INPUT, INPUT, TICKS, TICKS, OUTPUT)));
    }

    private void writePlain(String topic) {
        Unit unit = begin(null, null);
        write(add(unit, topic, anyKey()));
        unit.doneAtMs = world.nowMs();
    }

    /** A retry can repeat the record. */
    private void write(Output output) {
        for (long offset = -1; offset < 0; ) {
            offset = target.writeAndWait(output.log(), MemoryRecords.withRecords(Compression.NONE, encode(output)));
            output.offset = offset < 0 ? output.offset : offset;
        }
    }

    private void feed(TransactionalId feeder) {
        Unit unit = begin(feeder, null);
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
            add(unit, INPUT, random.nextInt(TASKS), anyKey());
        }
        finish(feeder, unit);
    }

    /** These transactions depend on no input, so only their order in {@link #OUTPUT} ties them to the chain. */
    private void announce(TransactionalId notifier) {
        Unit unit = begin(notifier, null);
        add(unit, OUTPUT, anyKey());
        add(unit, TICKS, 0, anyKey());
        finish(notifier, unit);
    }

    /** Ties churned topics to each other, and in some short transactions to the chain's output. */
    private void book(TransactionalId producer, int openMsMax) {
        Unit unit = begin(producer, null);
        for (int left = 2; left > 0; left--) {
            churn.any(Churn.Kind.TRANSACTIONAL).ifPresent(topic -> add(unit, topic, anyKey()));
        }
        if (unit.outputs.isEmpty() || (openMsMax < CHECKPOINT_MS_MAX && random.nextInt(3) == 0)) {
            add(unit, OUTPUT, anyKey());
        }
        finish(producer, unit, openMsMax);
    }

    private void copy() {
        Unit unit = begin(null, COPIER);
        TopicPartition input = new TopicPartition(TICKS, 0);
        poll(unit, input)
                .forEach(record -> write(add(
                        unit,
                        churn.any(Churn.Kind.PLAIN)
                                .filter(topic -> random.nextBoolean())
                                .orElse(COPIES),
                        record.name)));
        if (!unit.offsets.isEmpty()) {
            source.groups.commit(COPIER, TICKS, 0, unit.offsets.get(input), -1);
        }
        unit.doneAtMs = world.nowMs();
    }

    long committed(String group, TopicPartition partition) {
        var commit = source.groups
                .committed
                .getOrDefault(group, Map.of())
                .get(new PartitionName(partition.topic(), partition.partition()));
        return commit == null ? 0 : commit.offset();
    }

    /** Consumes as {@code read_committed} from the group's offset. The new offset may lie beyond markers and aborted records. */
    private List<Output> poll(Unit unit, TopicPartition partition) {
        SourceLog log = log(partition);
        long from = committed(unit.group, partition);
        long stable = Math.max(from, Math.min(log.shown(), log.firstUnstable));
        boolean passesMarkers = random.nextBoolean();
        List<Output> polled = new ArrayList<>();
        for (SourceLog.Batch stored : log.history.subMap(from, stable).values()) {
            RecordBatch batch = stored.decode();
            int before = polled.size();
            for (Record record : batch.isControlBatch() ? List.<Record>of() : batch) {
                Output output = output(record);
                if (output.unit.isCommitted()) {
                    output.offset = record.offset();
                    polled.add(output);
                }
            }
            if (polled.size() > before || (passesMarkers && before > 0)) {
                unit.offsets.put(partition, stored.next());
            }
            if (polled.size() >= POLL_RECORDS_MAX) {
                break;
            }
        }
        unit.inputs.addAll(polled);
        return polled;
    }

    private void startStage(String group, String topic) {
        List<TransactionalId> members = List.of(register(group + "-a"), register(group + "-b"));
        List<Task> tasks = IntStream.range(0, TASKS)
                .mapToObj(number -> new Task(new TopicPartition(topic, number)))
                .toList();
        tasks.forEach(task -> task.owner = members.get(task.input.partition()));
        for (TransactionalId member : members) {
            repeat(member::initialize, mix::pauseMsMax, () -> {
                if (random.nextInt(6) == 0) {
                    tasks.forEach(task -> task.owner = PipelineMix.pick(random, members));
                }
                member.awaitCompletion();
                process(group, member, tasks);
            });
        }
    }

    /** After a rebalance, the new owner waits for stable offsets and a complete changelog, but not for the other markers. */
    private boolean isReady(String group, Task task) {
        return !task.running
                && (task.last == null
                        || (task.last.transaction.hasEndedIn(source.groups.log(group))
                                && task.last.transaction.hasEndedIn(source.log(CHANGELOG, task.input.partition()))));
    }

    private void process(String group, TransactionalId member, List<Task> all) {
        List<Task> tasks = all.stream()
                .filter(task -> task.owner == member && isReady(group, task))
                .toList();
        Unit polled = new Unit("a poll", null, group);
        tasks.forEach(task -> poll(polled, task.input));
        if (polled.inputs.isEmpty() && !mishap(0.5)) {
            return;
        }
        Unit unit = begin(member, group);
        unit.inputs.addAll(polled.inputs);
        unit.offsets.putAll(polled.offsets);
        Map<String, Output> updated = new HashMap<>();
        for (Output input : polled.inputs) {
            if (group.equals(ROUTER)) {
                add(unit, REPARTITION, Math.floorMod(input.key.hashCode(), TASKS), input.key);
            } else {
                if (updated.put(input.key, add(unit, CHANGELOG, input.partition.partition(), input.key)) == null
                        && totals.containsKey(input.key)) {
                    unit.inputs.add(totals.get(input.key));
                }
                add(unit, OUTPUT, input.key);
            }
        }
        tasks.forEach(task -> task.running = true);
        finish(member, unit);
        if (unit.isCommitted()) {
            totals.putAll(updated);
        }
        for (Task task : tasks) {
            task.running = false;
            task.last = unit;
        }
    }

    private void finish(TransactionalId producer, Unit unit) {
        finish(producer, unit, mix.openMsMax());
    }

    /** Sends the unit's records and offsets, and ends its transaction. It aborts if a topic was deleted before the last write. */
    private void finish(TransactionalId producer, Unit unit, int openMsMax) {
        unit.outputs.stream()
                .collect(Collectors.groupingBy(output -> output.partition, LinkedHashMap::new, Collectors.toList()))
                .forEach((partition, batch) -> {
                    long offset = producer.send(
                            partition,
                            batch.get(0).log(),
                            batch.stream().map(this::encode).toArray(SimpleRecord[]::new));
                    for (Output output : batch) {
                        output.offset = offset++;
                    }
                });
        boolean sent = unit.outputs.stream().allMatch(output -> churn.exists(output.topic));
        if (mishap(0.5)) {
            TopicPartition unused = new TopicPartition(PipelineMix.pick(random, List.of(REPARTITION, OUTPUT)), 0);
            producer.add(unused, log(unused));
        }
        world.world.sleep(random.nextInt(openMsMax));
        if (unit.group != null) {
            producer.sendOffsets(unit.group, unit.offsets);
        }
        if (mishap(0.5)) {
            world.world.sleep(random.nextInt(CRASH_MS_MAX));
            producer.initialize();
        } else {
            producer.end(!mishap(1) && sent);
        }
    }

    /** Kafka Streams deletes what it has committed. */
    void purge() {
        for (int number = 0; number < TASKS; number++) {
            TopicPartition partition = new TopicPartition(REPARTITION, number);
            log(partition).trim(committed(COUNTER, partition));
            log(partition).trimEpochs();
        }
    }
}
