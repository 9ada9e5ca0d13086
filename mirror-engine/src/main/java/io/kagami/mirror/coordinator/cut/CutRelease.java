package io.kagami.mirror.coordinator.cut;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.Errors;

/**
 * Keeps all partitions of a consistent failover read-only until each has reached the cut and all groups have their offsets. An application that
 * started on the first writable topics could otherwise read what the others are about to drop. Used on the mirror's loop only.
 */
final class CutRelease {
    /** A leader then repeats its request, and shows the reason meanwhile. */
    private static final long WAIT_MS = 5_000;

    private final MirrorContext mirror;
    private final Syncs syncs;
    private final StoredCut stored;
    private final Map<MirrorPartition, FinalLog> ready = new HashMap<>();
    private final List<CompletableFuture<Void>> waiting = new ArrayList<>();
    private boolean applying;

    CutRelease(MirrorContext mirror, Syncs syncs, StoredCut stored) {
        this.mirror = mirror;
        this.syncs = syncs;
        this.stored = stored;
    }

    /** Requires a stored cut. */
    CompletableFuture<Void> await(List<FinalLog> logs) {
        if (stored.header().orElseThrow().applied()) {
            return CompletableFuture.completedFuture(null);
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
        List<FinalLog> logs = stopping().stream().map(ready::get).toList();
        List<String> others = stored.topics().keySet().stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .filter(topic -> !ConsistentCuts.isStoppingAtCut(topic))
                .map(LocalTopic::name)
                .toList();
        Predicate<MirrorPartition> isNew = id -> stored.partition(id).isPresent()
                && id.partition()
                        >= stored.topics().get(id.topic()).partitions().size();
        syncs.resetToCut(
                        logs.stream()
                                .filter(log -> stored.partition(log.id()).isPresent())
                                .toList(),
                        stored.groups(),
                        isNew,
                        unset -> stored.update(header -> (others.isEmpty()
                                        ? header
                                        : header.missed(StatusCode.CUT_TOPICS_STOPPED
                                                .of(Texts.some(others))
                                                .cause()))
                                .applied(Texts.named(unset, Printable::of))))
                .whenComplete((done, failure) -> {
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
