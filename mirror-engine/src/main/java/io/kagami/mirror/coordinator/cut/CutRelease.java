package io.kagami.mirror.coordinator.cut;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.FinalLog;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps all partitions of a consistent failover read-only until each has reached the cut and all groups have their offsets. An application that
 * started on the first writable topics could otherwise read what the others are about to drop. Used on the mirror's loop only.
 */
final class CutRelease {
    private static final Logger LOG = LoggerFactory.getLogger(CutRelease.class);
    /** A leader then repeats its request, and shows the reason meanwhile. */
    private static final long WAIT_MS = 5_000;

    /** See {@link io.kagami.mirror.sync.Syncs#resetToCut}. */
    interface Reset {
        CompletableFuture<Void> run(
                List<FinalLog> logs,
                List<GroupOffsets> offsets,
                Predicate<MirrorPartition> isNew,
                Function<Set<String>, CompletionStage<Void>> record);
    }

    private final MirrorContext mirror;
    private final StoredCut stored;
    private final Reset reset;
    private final Function<List<FinalLog>, CompletableFuture<Void>> clamp;
    private final Map<MirrorPartition, FinalLog> ready = new HashMap<>();
    private final List<CompletableFuture<Void>> waiting = new ArrayList<>();
    private boolean applying;

    /** @param clamp sets the offsets as in any other stop */
    CutRelease(
            MirrorContext mirror,
            StoredCut stored,
            Reset reset,
            Function<List<FinalLog>, CompletableFuture<Void>> clamp) {
        this.mirror = mirror;
        this.stored = stored;
        this.reset = reset;
        this.clamp = clamp;
    }

    /** Requires a stored cut. */
    CompletableFuture<Void> await(List<FinalLog> logs) {
        CutRows.Header header = stored.header().orElseThrow();
        if (header.applied()) {
            return CompletableFuture.completedFuture(null);
        } else if (header.isMissed()) {
            return releaseAlone(logs.stream()
                    .filter(log -> !mirror.leadership().released(log.id()))
                    .toList());
        }
        logs.forEach(
                log -> ready.merge(log.id(), log, BinaryOperator.maxBy(Comparator.comparingLong(FinalLog::action))));
        CompletableFuture<Void> result = new CompletableFuture<>();
        waiting.removeIf(CompletableFuture::isDone);
        waiting.add(result);
        mirror.executor().after(WAIT_MS, () -> {
            if (!result.isDone() && !applying) {
                String names = Texts.some(
                        missing().stream().map(MirrorPartition::toString).toList());
                result.completeExceptionally(new Refused(
                        Errors.REQUEST_TIMED_OUT.code(),
                        StatusCode.CUT_NOT_REACHED.of(names).text()));
            }
        });
        if (!applying && missing().isEmpty()) {
            apply();
        }
        return result;
    }

    /** Nothing is promised once the cut is missed, so nothing may block the release. The cut's offsets still fit the truncated logs best. */
    private CompletableFuture<Void> releaseAlone(List<FinalLog> logs) {
        return reset(logs, unset -> CompletableFuture.completedFuture(null)).exceptionallyCompose(failure -> {
            LOG.atWarn()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("reason", Texts.reason(failure))
                    .log("Cannot set the group offsets of the missed cut; they are set as in an ordinary failover");
            return clamp.apply(logs);
        });
    }

    private CompletableFuture<Void> reset(List<FinalLog> logs, Function<Set<String>, CompletionStage<Void>> record) {
        Predicate<MirrorPartition> isNew = id ->
                id.partition() >= stored.topics().get(id.topic()).partitions().size();
        return reset.run(
                logs.stream()
                        .filter(log -> stored.partition(log.id()).isPresent())
                        .toList(),
                stored.groups(),
                isNew,
                record);
    }

    /** A member that has joined since the admission may have read the earlier offsets, and would go on from there. */
    private CompletionStage<Void> record(Set<String> unset) {
        return new Flow(mirror.executor())
                .on(mirror.groups().standings(stored.topics().keySet()))
                .thenCompose(standings -> {
                    List<String> others = stored.topics().keySet().stream()
                            .flatMap(name -> mirror.cluster().topic(name).stream())
                            .filter(topic -> !ConsistentCuts.isStoppingAtCut(topic))
                            .map(LocalTopic::name)
                            .toList();
                    Optional<Notice> problem = others.isEmpty()
                            ? ConsistentCuts.activeGroups(stored.groups(), standings)
                            : Optional.of(StatusCode.CUT_TOPICS_STOPPED.of(Texts.some(others)));
                    return stored.update(header -> problem.map(found -> header.missed(found.cause()))
                            .orElse(header)
                            .applied(Texts.named(unset, Printable::of)));
                });
    }

    private List<MirrorPartition> stopping() {
        return mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(ConsistentCuts::isStoppingAtCut)
                .flatMap(topic -> mirror.partitionsOf(topic).stream())
                .filter(id -> !mirror.leadership().released(id))
                .toList();
    }

    /** A report of an earlier stop has an earlier action, for which no offset is committed; the failure then removes it. */
    private List<MirrorPartition> missing() {
        return stopping().stream().filter(id -> !ready.containsKey(id)).toList();
    }

    private void apply() {
        applying = true;
        reset(stopping().stream().map(ready::get).toList(), this::record).whenComplete((done, failure) -> {
            applying = false;
            ready.clear();
            List<CompletableFuture<Void>> requests = List.copyOf(waiting);
            waiting.clear();
            requests.forEach(request -> Stages.forward(
                    failure == null
                            ? CompletableFuture.<Void>completedFuture(null)
                            : CompletableFuture.<Void>failedFuture(failure),
                    request));
        });
    }
}
