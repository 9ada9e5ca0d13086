package io.kagami.mirror;

import io.kagami.mirror.CutFinder.Found;
import io.kagami.mirror.SourceMirrors.Answer;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.client.ClusterMetadata;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;

/**
 * A topic that exists here, with the same id, is to be mirrored: accepted only if none of its records would be cut, or if the operator
 * permits it. The partitions find their cut again when they align; this is the look before. Loop only.
 */
final class Takeover {
    private final MirrorContext mirror;
    private final SourceCluster source;
    private final SourceMirrors sourceMirrors;
    private final CutFinder cuts;
    private final ClusterMetadata.Topic topic;
    private final LocalTopic here;
    private final Set<Permit> permits;
    private final Consumer<TopicResult> done;
    private final List<String> problems = new ArrayList<>();
    private final List<LocalOnly> unsure = new ArrayList<>();
    private final List<LocalOnly> unrelated = new ArrayList<>();
    private int open;

    /** What the permits allow to be truncated; a dry run reports it. */
    private final List<LocalOnly> permitted = new ArrayList<>();

    /** Offsets of one partition that are in the way, [from, end), and what else is known of them. */
    private record LocalOnly(int partition, long from, long end, String detail) {
        String text() {
            return "partition " + partition + ": " + (end - from) + " local offsets, [" + from + ", " + end + ")"
                    + detail;
        }
    }

    Takeover(
            MirrorContext mirror,
            SourceCluster source,
            SourceMirrors sourceMirrors,
            CutFinder cuts,
            ClusterMetadata.Topic topic,
            LocalTopic here,
            Set<Permit> permits,
            Consumer<TopicResult> done) {
        this.mirror = mirror;
        this.source = source;
        this.sourceMirrors = sourceMirrors;
        this.cuts = cuts;
        this.topic = topic;
        this.here = here;
        this.permits = permits;
        this.done = done;
    }

    void begin() {
        if (topic.partitions().size() < here.partitions()) {
            done.accept(TopicStarter.result(
                    topic.name(),
                    Errors.INVALID_REQUEST.code(),
                    "it has " + here.partitions() + " partitions here and "
                            + topic.partitions().size() + " at the source"));
            return;
        }
        sourceMirrors.positions(List.of(here.topicId()), answer -> {
            Optional<Failure> loop = sourceMirrors.loop(here.name());
            if (!answer.ok()) {
                done.accept(TopicStarter.result(topic.name(), Errors.NETWORK_EXCEPTION.code(), answer.failure()));
            } else if (loop.isPresent()) {
                done.accept(TopicStarter.result(
                        topic.name(), Errors.INVALID_REQUEST.code(), loop.get().text()));
            } else if (permits.contains(Permit.RECOPY)) {
                adopt(); // all goes, into files, and comes again
            } else {
                look(answer);
            }
        });
    }

    private void look(Answer answer) {
        open = here.partitions();
        for (int p = 0; p < here.partitions(); p++) {
            MirrorPartition id = new MirrorPartition(mirror.name(), here.name(), here.topicId(), p);
            Optional<Position> at = mirror.local().position(id);
            if (at.isEmpty()) {
                problems.add("the local log of partition " + p + " is not open");
                finishedOne();
            } else if (at.get().startOffset() == at.get().endOffset()) {
                finishedOne();
            } else {
                look(id, at.get(), bound(mirror, source, id, answer));
            }
        }
    }

    /** Up to where the local log is known to be common with the source, by what both remember. */
    static Optional<LastPosition> bound(MirrorContext mirror, SourceCluster source, MirrorPartition id, Answer answer) {
        return KnownCommon.of(
                mirror.journal().memory(source.pinned(), id.topicId(), id.partition()),
                answer.memory(id.topicId(), id.partition()));
    }

    private void look(MirrorPartition id, Position at, Optional<LastPosition> bound) {
        if (bound.isEmpty()) {
            if (permits.contains(Permit.FROM_SCRATCH)) {
                permitted.add(new LocalOnly(id.partition(), at.startOffset(), at.endOffset(), ""));
                finishedOne();
            } else {
                wouldCut(unrelated, id, at, at.startOffset(), "");
            }
            return;
        }
        cuts.find(id, at, bound.get().endOffset(), found -> {
            if (found instanceof Found.Cut cut) {
                boolean gap = cut.sourceStart() > at.endOffset();
                long from = gap ? at.startOffset() : cut.end();
                if (from < at.endOffset() && !permits.contains(Permit.TRUNCATE_LOCAL)) {
                    onlyMarks(mirror, source, id, at, cut, bound.get(), only -> {
                        if (only && !gap) {
                            finishedOne();
                        } else {
                            wouldCutOwn(id, at, from, bound.get());
                        }
                    });
                    return;
                }
                if (from < at.endOffset()) {
                    permitted.add(new LocalOnly(id.partition(), from, at.endOffset(), ""));
                }
            } else if (found instanceof Found.NoAnswer no) {
                problems.add("partition " + id.partition() + ": the source could not be asked: " + no.text());
            } else {
                problems.add("partition " + id.partition() + ": " + ((Found.Refused) found).text());
            }
            finishedOne();
        });
    }

    /**
     * Whether behind the last mirrored position the log has nothing but what the stop itself wrote: then no record of anybody is cut, and nobody
     * needs to be asked. {@code false} also when that cannot be read.
     */
    static void onlyMarks(
            MirrorContext mirror,
            SourceCluster source,
            MirrorPartition id,
            Position at,
            Found.Cut cut,
            LastPosition bound,
            Consumer<Boolean> then) {
        if (cut.common() != bound.endOffset()) {
            then.accept(false);
            return;
        }
        source.onLoop(
                mirror.local().stopMarks(id, cut.common()),
                marks -> then.accept(marks.endOffset() == at.endOffset()),
                failure -> then.accept(false));
    }

    private void wouldCutOwn(MirrorPartition id, Position at, long from, LastPosition bound) {
        String last = ", last mirrored position " + bound.endOffset() + " when it was stopped at "
                + Instant.ofEpochMilli(bound.stoppedAtMs());
        wouldCut(unsure, id, at, from, last);
    }

    /** Offsets and, when the log tells them, times of what is in the way. */
    private void wouldCut(List<LocalOnly> kind, MirrorPartition id, Position at, long from, String more) {
        source.onLoop(
                mirror.local().times(id, from),
                found -> {
                    String times = found.map(t -> ", written from " + Instant.ofEpochMilli(t.firstMs()) + " to "
                                    + Instant.ofEpochMilli(t.lastMs()))
                            .orElse("");
                    kind.add(new LocalOnly(id.partition(), from, at.endOffset(), times + more));
                    finishedOne();
                },
                failure -> {
                    String why = " (" + SourceCluster.text(failure) + ")";
                    kind.add(new LocalOnly(id.partition(), from, at.endOffset(), why + more));
                    finishedOne();
                });
    }

    /** How much it is in all and what permits it, then the first few partitions. */
    private static String told(List<LocalOnly> all, String what) {
        long offsets = all.stream().mapToLong(each -> each.end() - each.from()).sum();
        List<String> each = all.stream()
                .sorted(Comparator.comparingInt(LocalOnly::partition))
                .map(LocalOnly::text)
                .toList();
        return offsets + " local offsets in " + all.size() + (all.size() == 1 ? " partition " : " partitions ") + what
                + ": " + StopCommands.some(each);
    }

    private void finishedOne() {
        open--;
        if (open > 0) {
            return;
        }
        if (!unsure.isEmpty()) {
            problems.add(told(
                    unsure,
                    "are not known to be at the source as well (what a stop itself writes counts too);"
                            + " --truncate-local cuts them"));
        }
        if (!unrelated.isEmpty()) {
            problems.add(told(
                    unrelated,
                    "have no alignment position: neither this cluster nor the source knows that one was mirrored from"
                            + " the other; --from-scratch cuts all of them and copies anew"));
        }
        if (!problems.isEmpty()) {
            done.accept(TopicStarter.result(
                    topic.name(),
                    Errors.INVALID_REQUEST.code(),
                    "nothing was changed, because local records would be cut: " + String.join("; ", problems)));
            return;
        }
        adopt();
    }

    private void adopt() {
        if (permits.contains(Permit.DRY_RUN)) {
            String loss = permits.contains(Permit.RECOPY)
                    ? "all its records would be truncated and copied again"
                    : permitted.isEmpty() ? "no record would be truncated" : told(permitted, "would be truncated");
            done.accept(
                    TopicStarter.result(topic.name(), (short) 0, "the existing topic would become read-only; " + loss));
            return;
        }
        source.onLoop(
                mirror.cluster().adoptMirrorTopic(mirror.name(), topic.name(), topic.topicId(), permits),
                adopted -> done.accept(TopicStarter.ok(topic.name())),
                failure -> done.accept(TopicStarter.failed(topic.name(), failure)));
    }
}
