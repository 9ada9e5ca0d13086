package io.kagami.mirror.runtime.leader;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;

/** Logs one line for all partitions that make the same transition within half a second. Used on the mirror's loop only. */
final class StateChangeLog {
    private static final Logger LOG = LoggerFactory.getLogger(StateChangeLog.class);
    private static final long LINGER_MS = 500;

    /** @param code of the new state's error, or null */
    private record Transition(Phase from, Phase to, String code, boolean stored) {}

    /** @param error that of the first partition, or null */
    private record Batch(int index, Notice error, List<MirrorPartition> partitions) {}

    private final MirrorContext mirror;
    private final Map<Transition, Batch> batches = new LinkedHashMap<>();
    /** The index of the last batch that names each partition. */
    private final Map<MirrorPartition, Integer> latest = new HashMap<>();

    private MirrorExecutor.Cancel timer = () -> {};

    StateChangeLog(MirrorContext mirror) {
        this.mirror = mirror;
    }

    void changed(MirrorPartition id, Phase from, PartitionState to) {
        add(
                id,
                new Transition(
                        from, to.phase(), to.error() == null ? null : to.error().code(), true),
                to.error());
    }

    void notStored(MirrorPartition id, Phase from, Phase to, String reason) {
        add(id, new Transition(from, to, null, false), StatusCode.UNCLASSIFIED.of("text", reason));
    }

    private void add(MirrorPartition id, Transition transition, Notice error) {
        Batch open = batches.get(transition);
        if (open != null && open.index() <= latest.getOrDefault(id, -1)) {
            flush(); // A partition's lines must keep the order of its transitions.
        }
        if (batches.isEmpty()) {
            timer = mirror.executor().after(LINGER_MS, this::flush);
        }
        Batch batch = batches.computeIfAbsent(transition, key -> new Batch(batches.size(), error, new ArrayList<>()));
        batch.partitions().add(id);
        latest.put(id, batch.index());
    }

    void flush() {
        timer.cancel();
        batches.forEach(this::log);
        batches.clear();
        latest.clear();
    }

    private void log(Transition transition, Batch batch) {
        LoggingEventBuilder line = LOG.atLevel(
                        transition.stored() && transition.to() != Phase.FAILED ? Level.INFO : Level.WARN)
                .addKeyValue("mirror", mirror.name())
                .addKeyValue("phase", transition.to())
                .addKeyValue("from", Objects.toString(transition.from(), "NONE"))
                .addKeyValue("count", batch.partitions().size())
                .addKeyValue("partitions", Texts.named(batch.partitions(), MirrorPartition::toString));
        if (batch.partitions().size() == 1) {
            MirrorPartition only = batch.partitions().get(0);
            line = line.addKeyValue("topic", only.topic()).addKeyValue("partition", only.partition());
        }
        if (transition.code() != null) {
            CommandContext context = CommandContext.NONE
                    .withMirror(mirror.name())
                    .withTopics(batch.partitions().stream()
                            .map(MirrorPartition::topic)
                            .toList());
            line = line.addKeyValue("code", transition.code())
                    .addKeyValue("error", batch.error().text(context));
        }
        if (transition.stored()) {
            line.log("Mirror partitions changed their state");
        } else {
            line.addKeyValue("reason", batch.error().text()).log("Failed to store partition states; retrying");
        }
    }
}
