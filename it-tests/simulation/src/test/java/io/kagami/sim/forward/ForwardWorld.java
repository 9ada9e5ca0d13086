package io.kagami.sim.forward;

import static io.kagami.sim.mirror.Operator.ok;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Forwarding.Stage;
import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.sim.Seeds;
import io.kagami.sim.fault.Health;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.mirror.TargetWorld;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;

/** One mirrored topic, and the producers that move to Kagami before its drain. */
final class ForwardWorld extends TargetWorld {
    static final long DRAIN_MS = 120_000;
    private static final int REQUEST_TIMEOUT_MS = 30_000;
    private static final long REOPEN_MS = 15_000;

    final Operator operator;
    final List<Producer> producers = new ArrayList<>();
    final ForwardAudit audit;

    /** Runs when the first node learns that a drain has closed forwarding. It must not wait. */
    Runnable onClose = () -> {};

    int closes;
    private long closeIndex;

    ForwardWorld(World simulated, int nodes) {
        super(simulated, nodes);
        this.operator = mirror.operator;
        this.audit = new ForwardAudit(this, producers);
        source.create(TOPIC, PARTITIONS).partitions.forEach(source::produce);
        mirror.auditor.always(audit::noteLandings);
        mirror.auditor.allowInFlight(PATIENCE_MS);
        simulated.onImage(this::onImage);
        mirror.startMirror();
        mirror.awaitEqual();
    }

    static void simulate(Consumer<ForwardWorld> scenario) {
        simulate(1, scenario);
    }

    static void simulate(int nodes, Consumer<ForwardWorld> scenario) {
        Seeds.range(1).forEach(seed -> run(seed, nodes, scenario));
    }

    static void run(long seed, int nodes, Consumer<ForwardWorld> scenario) {
        World.run(seed, simulated -> scenario.accept(new ForwardWorld(simulated, nodes)));
    }

    private void onImage(ClusterImage image) {
        TopicImage topic = image.topics().get(TOPIC);
        if (topic != null
                && topic.forwarding().stage() == Stage.CLOSED
                && topic.forwarding().index() > closeIndex) {
            closeIndex = topic.forwarding().index();
            closes++;
            simulated.note("run", "forwarding closes");
            onClose.run();
        }
    }

    Producer newProducer(Producer.Kind kind) {
        return newProducer(kind, REQUEST_TIMEOUT_MS);
    }

    Producer newProducer(Producer.Kind kind, int timeoutMs) {
        return add(new Producer(this, "p" + producers.size(), kind, timeoutMs, OptionalLong.empty()));
    }

    /** It has its ID from the source, and retries a batch whose response from there was lost. */
    Producer newRedirectedProducer(long id) {
        Producer producer = add(new Producer(
                this, "p" + producers.size(), Producer.Kind.JAVA, REQUEST_TIMEOUT_MS, OptionalLong.of(id)));
        byte[] batch = Utils.toArray(producer.write(0).records.buffer());
        target.write(log(0), MemoryRecords.readableRecords(ByteBuffer.wrap(batch)));
        return producer;
    }

    private Producer add(Producer producer) {
        producers.add(producer);
        return producer;
    }

    /** Waits until every node knows, because a producer gives up on a read-only topic. */
    void forward() {
        ok(operator.forward(TOPIC));
        Health.awaitRecovery(simulated);
    }

    void failNextWrite(WriteFault fault) {
        Queue<WriteFault> left = new ArrayDeque<>(List.of(fault));
        target.faults = request -> Target.appends(request) && !left.isEmpty() ? left.remove() : WriteFault.NONE;
    }

    Stage stage() {
        return mirror.topic(TOPIC).forwarding().stage();
    }

    boolean isStopped() {
        return mirror.topic(TOPIC).desired() == Desired.STOPPED;
    }

    ForwardedTopic describe() {
        return operator.describe().forwards().get(0);
    }

    /** Waits for the acknowledgements of all writes so far. */
    void flush() {
        List<Write> waiting =
                producers.stream().flatMap(Producer::unacknowledged).toList();
        simulated.await(
                PATIENCE_MS,
                () -> waiting.stream().allMatch(Write::isAcknowledged),
                () -> "No acknowledgement for "
                        + waiting.stream()
                                .filter(write -> !write.isAcknowledged())
                                .toList());
    }

    /** Each producer writes to each partition. */
    void writeAndFlush() {
        producers.forEach(producer -> IntStream.range(0, PARTITIONS).forEach(producer::write));
        flush();
    }

    void drain() {
        ok(operator.drain(TOPIC, DRAIN_MS));
        requireDrained();
    }

    void requireOpen() {
        Violation.require(
                simulated.scheduler().awaitUntil(REOPEN_MS, () -> stage() == Stage.OPEN) && !isStopped(),
                Invariant.CLEAN_SWITCH,
                () -> "A failed drain leaves " + mirror.topic(TOPIC));
        writeAndFlush();
    }

    /** Stops the producers, and checks all their writes. */
    void requireWritten() {
        producers.forEach(Producer::stop);
        Health.awaitRecovery(simulated);
        writeAndFlush();
        flush();
        audit.checkReplicas();
    }

    /** Returns the number of writes that outlasted the fence. */
    int requireDrained() {
        requireWritten();
        simulated.await(PATIENCE_MS, () -> !target.hasDelayedWrites(), () -> "The source still delays writes");
        Violation.require(
                poll(() -> receipt().isPresent()) && receipt().orElseThrow().drained(),
                Invariant.COMPLETE_DRAIN,
                () -> "The drain leaves the receipt " + receipt());
        return audit.checkSourceEnds(receipt().orElseThrow());
    }

    private Optional<Receipt> receipt() {
        return applications.client.retry(PATIENCE_MS, operator::receipts).stream()
                .filter(each -> each.topic().equals(TOPIC)
                        && each.stopId() == mirror.topic(TOPIC).desiredIndex())
                .findAny();
    }
}
