package io.kagami.sim.lifecycle;

import io.kagami.broker.metadata.core.Registration;
import io.kagami.mirror.core.PartitionName;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.cut.CutAudit;
import io.kagami.sim.cut.Pipelines;
import io.kagami.sim.fault.LateFollowers;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.runtime.Hooks;
import io.kagami.sim.runtime.Probe;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.OldNode;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;

/** Two topics, a mirror, and a source that accepts writes. In some seeds, the mirror has the topics of the {@link Pipelines} too. */
final class LifecycleWorld {
    static final List<String> TOPICS = List.of("t0", "t1");
    static final List<TopicPartition> PARTITIONS =
            List.of(new TopicPartition("t0", 0), new TopicPartition("t1", 0), new TopicPartition("t0", 1));
    static final long PATIENCE_MS = 180_000;

    final World simulated;
    final Mix mix;
    final MirrorWorld mirror;
    final Source source;
    final Target target;
    final Transactions transactions;

    /** Null unless the seed has them, as is their audit. */
    final Pipelines pipelines;

    final CutAudit cutAudit;
    /** Null unless the seed begins with one. */
    final OldNode oldNode;

    final Random random;
    final Consumer<Outcome> outcomes;

    LifecycleWorld(World simulated, Mix mix, Consumer<Outcome> outcomes) {
        this(simulated, mix, Map.of(), outcomes);
    }

    /** @param added to the mix's server settings */
    LifecycleWorld(World simulated, Mix mix, Map<String, String> added, Consumer<Outcome> outcomes) {
        Map<String, String> settings = mix.serverSettings();
        settings.putAll(added);
        Hooks hooks = simulated.scheduler().hooks();
        mix.lowered().forEach(threshold -> hooks.lower(threshold, 1));
        hooks.watch(Probe.JOURNAL_APPEND, (journal, none) -> outcomes.accept(Outcome.JOURNAL_APPEND));
        hooks.watch(Probe.BACKLOG_APPEND, (log, appended) -> outcomes.accept(Outcome.BACKLOG_APPEND));
        hooks.watch(Probe.RECENT_READ, (appends, slice) -> ((Optional<?>) slice)
                .ifPresent(found -> outcomes.accept(Outcome.RECENT_READ)));
        hooks.watch(Probe.SEGMENT_REOPEN, (files, none) -> outcomes.accept(Outcome.SEGMENT_REOPEN));
        this.simulated = simulated;
        this.mix = mix;
        this.outcomes = outcomes;
        this.oldNode = mix.has(Mix.Option.OLD_NODE) ? new OldNode(simulated) : null;
        this.mirror = new MirrorWorld(simulated, mix.nodes(), settings);
        require(
                isUpgraded() == (oldNode == null),
                Invariant.METADATA,
                () -> "The cluster begins with the wrong version");
        if (mix.has(Mix.Option.LATE_FOLLOWERS)) {
            LateFollowers.start(simulated, () -> outcomes.accept(Outcome.LATE_FOLLOWER));
        }
        this.source = mirror.source;
        this.target = new Target(source);
        this.transactions = new Transactions(source);
        this.pipelines = mix.pipelines() == null ? null : new Pipelines(mirror, target, transactions, mix.pipelines());
        this.cutAudit = pipelines == null ? null : new CutAudit(mirror, pipelines, mix.faults());
        this.random = mirror.random;
        if (mix.keepsCut()) {
            mirror.configs.put(Commands.KEEP_CUT, "true");
        }
        mirror.auditor.allowInFlight(PATIENCE_MS);
        mirror.configs.put("groups.sync.interval.ms", "2000");
        mirror.configs.put("groups.share.acknowledgements", Boolean.toString(mix.copiesAcknowledgements()));
        for (String topic : TOPICS) {
            source.create(topic, partitions(topic).size());
            source.configs.put(topic, new TreeMap<>(Map.of("segment.ms", Integer.toString(mix.segmentMs()))));
        }
    }

    static List<TopicPartition> partitions(String topic) {
        return PARTITIONS.stream().filter(each -> each.topic().equals(topic)).toList();
    }

    /** All that the mirror may have. */
    List<String> topics() {
        return pipelines == null
                ? TOPICS
                : Stream.concat(
                                TOPICS.stream(),
                                pipelines.topics().stream()
                                        .filter(name -> Pipelines.TOPICS.contains(name) || role(name) != Role.ABSENT))
                        .toList();
    }

    /** Changes a topic, if the seed has the churn. */
    void churn() {
        if (pipelines != null && mix.pipelines().churns()) {
            attempt(pipelines.churn::step);
        }
    }

    boolean isUpgraded() {
        return mirror.auditor.image().brokers().metadataVersion() == Registration.VERSION;
    }

    /** Draws the options that choose how a failover treats offsets. */
    List<String> failoverOptions(Command command, String gap) {
        List<String> options = new ArrayList<>();
        if ((command == Command.FAILOVER || command == Command.CONSISTENT) && random.nextInt(5) == 0) {
            options.add(gap);
        }
        if (command == Command.FAILOVER && random.nextInt(5) == 0) {
            options.add("latest-offsets");
        }
        return options;
    }

    long nowMs() {
        return mirror.nowMs();
    }

    Role role(String topic) {
        return Role.of(mirror.topic(topic));
    }

    boolean isRunning(MirrorOperation.Kind kind) {
        return mirror.auditor.operations().running().stream()
                .anyMatch(operation -> operation.status().kind() == kind);
    }

    /** Null while a push recreates the topic. */
    SourceLog sourceLog(TopicPartition partition) {
        return target.find(partition.topic(), partition.partition());
    }

    /** What a {@code read_committed} consumer of the source gets, by offset. */
    NavigableMap<Long, String> visibleOnSource(TopicPartition partition) {
        SourceLog log = sourceLog(partition);
        return names(
                log == null
                        ? List.of()
                        : ReadCommitted.visible(log.history.values().stream()
                                .map(SourceLog.Batch::decode)
                                .toList()));
    }

    /** Whether the source has reported this high watermark although it had a further batch. Its model does so at any age of that batch. */
    boolean wasUnderstated(TopicPartition partition, long offset) {
        SourceLog log = sourceLog(partition);
        return log != null && log.understated.contains(offset);
    }

    /** Returns -1 if the group has none. */
    long offsetOnSource(String group, TopicPartition partition) {
        return offsetOn(source, group, partition);
    }

    static long offsetOn(Source cluster, String group, TopicPartition partition) {
        var commit = cluster.groups
                .committed
                .getOrDefault(group, Map.of())
                .get(new PartitionName(partition.topic(), partition.partition()));
        return commit == null ? -1 : commit.offset();
    }

    static NavigableMap<Long, String> names(List<Record> records) {
        NavigableMap<Long, String> names = new TreeMap<>();
        records.forEach(record -> names.put(record.offset(), Write.nameOf(record)));
        return names;
    }

    /** Returns whether the requests got their responses. */
    boolean attempt(Runnable requests) {
        try {
            requests.run();
            return true;
        } catch (RequestFailed e) {
            simulated.note("EVENT", "a request failed: " + e.getMessage());
            return false;
        }
    }

    void require(boolean holds, Invariant invariant, Supplier<String> otherwise) {
        mirror.auditor.require(holds, invariant, otherwise);
    }
}
