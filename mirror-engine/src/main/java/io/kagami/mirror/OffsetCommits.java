package io.kagami.mirror;

import io.kagami.mirror.core.GroupRules;
import io.kagami.mirror.core.GroupRules.There;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.LocalGroups.Change;
import io.kagami.mirror.ports.LocalGroups.Committed;
import io.kagami.mirror.ports.LocalPartitions.EpochEnd;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects offsets of many groups and commits them on the destination. Used once, on the mirror's loop only. */
final class OffsetCommits {
    private static final Logger LOG = LoggerFactory.getLogger(OffsetCommits.class);
    private static final int OFFSETS_PER_COMMIT = 500;
    private static final int COMMITS_IN_FLIGHT = 500;
    /** Bounds the search for the epoch of one offset. */
    private static final int EPOCH_STEPS_MAX = 1000;

    /** A commit covers one topic, so that its failure affects no other. */
    private record Target(String group, String topic) {}

    /** @param work the partition's work counter when the change was decided */
    private record Entry(String group, MirrorPart part, long work, Change change, Consumer<Boolean> applied) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Map<Target, List<Entry>> entries = new LinkedHashMap<>();

    OffsetCommits(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
    }

    static At at(MirrorPart part) {
        return new At(part.id.topic(), part.id.partition());
    }

    static GroupRules.Log range(Position log) {
        return new GroupRules.Log(log.startOffset(), log.highWatermark(), log.leaderEpoch());
    }

    /** The value to commit for {@code offset} in place of {@code original}. */
    Committed value(MirrorPart part, Position log, There original, long offset) {
        int epoch = GroupRules.epoch(original, offset, range(log), below -> epochAt(part, log, below));
        return new Committed(offset, epoch, original.metadata());
    }

    /** @param applied gets false if the group or the partition changed in the meantime; not called if the commit fails */
    void add(String group, MirrorPart part, Change change, Consumer<Boolean> applied) {
        entries.computeIfAbsent(new Target(group, part.id.topic()), target -> new ArrayList<>())
                .add(new Entry(group, part, part.work, change, applied));
    }

    /** @param failed gets the topic and the reason of each commit that fails */
    void run(BiConsumer<String, String> failed, Runnable done) {
        List<List<Entry>> commits = entries.values().stream()
                .flatMap(all -> Windows.split(all, OFFSETS_PER_COMMIT).stream())
                .toList();
        Windows.run(commits, COMMITS_IN_FLIGHT, (commit, next) -> commit(commit, failed, next), done);
    }

    private void commit(List<Entry> commit, BiConsumer<String, String> failed, Runnable next) {
        Entry first = commit.get(0);
        Map<At, Change> changes = commit.stream()
                .filter(entry -> entry.part().work == entry.work())
                .collect(Collectors.toMap(entry -> at(entry.part()), Entry::change));
        source.onLoop(
                mirror.groups().commit(first.group(), changes),
                applied -> {
                    mirror.meters().groupOffsets(applied.size());
                    commit.forEach(entry -> report(entry, applied.contains(at(entry.part()))));
                    next.run();
                },
                failure -> {
                    failed.accept(
                            first.part().id.topic(),
                            "the offsets of group " + Printable.of(first.group())
                                    + " could not be committed on the destination: " + SourceCluster.text(failure));
                    next.run();
                });
    }

    private void report(Entry entry, boolean applied) {
        if (applied && entry.change().to().offset() < entry.change().from()) {
            LOG.atInfo()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("group", Printable.of(entry.group()))
                    .addKeyValue("topic", entry.part().id.topic())
                    .addKeyValue("partition", entry.part().id.partition())
                    .addKeyValue("from", entry.change().from())
                    .addKeyValue("to", entry.change().to().offset())
                    .log("A committed offset was moved back");
        }
        entry.applied().accept(applied);
    }

    /** Walks the local epoch history back from its end: what is committed is mostly near it. */
    private int epochAt(MirrorPart part, Position log, long offset) {
        if (offset < log.startOffset() || offset >= log.endOffset()) {
            return -1;
        }
        int epoch = log.lastBatchEpoch();
        for (int i = 0; epoch > 0; i++) {
            Optional<EpochEnd> before = mirror.local().endOfEpoch(part.id, epoch - 1);
            if (before.isEmpty() || before.get().endOffset() <= offset) {
                return epoch;
            }
            if (i == EPOCH_STEPS_MAX) {
                return -1;
            }
            epoch = before.get().epoch();
        }
        return epoch;
    }
}
