package io.kagami.mirror.sync;

import io.kagami.mirror.Flow;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.LocalGroups.Committed;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.TargetClient;
import io.kagami.mirror.source.TargetGroups;
import io.kagami.protocol.Printable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Commits the offsets of moved groups on the source too, so that they can move back. The source refuses that while a group has members. Used on the mirror's loop only. */
final class OffsetWriteBack {
    private static final Logger LOG = LoggerFactory.getLogger(OffsetWriteBack.class);
    /** The source logs every denial. */
    private static final long DENIED_RETRY_MS = 30_000;

    private static final class Moved {
        private final Set<String> topics = new TreeSet<>();
        private final Map<At, Committed> written = new HashMap<>();
        private long retryAtMs;
    }

    private final MirrorContext mirror;
    private final Flow flow;
    private final TargetGroups onSource;
    private final Map<String, Moved> groups = new HashMap<>();
    private final Map<String, String> failures = new TreeMap<>();

    OffsetWriteBack(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.flow = new Flow(mirror.executor());
        this.onSource = new TargetGroups(new TargetClient(flow, source));
    }

    List<String> groups() {
        return List.copyOf(groups.keySet());
    }

    /** By group, why its last commit failed. */
    Map<String, String> failures() {
        return failures;
    }

    void track(String group, Set<String> topics) {
        groups.computeIfAbsent(group, any -> new Moved()).topics.addAll(topics);
    }

    void forget(String group) {
        groups.remove(group);
        failures.remove(group);
    }

    /** Writes what the last member committed as it left. A retry could overwrite the progress of a group that has moved back since. */
    void finish(String group, Runnable done) {
        write(group, () -> {
            forget(group);
            done.run();
        });
    }

    void write(String group, Runnable done) {
        Moved moved = groups.get(group);
        if (moved == null || mirror.executor().elapsedMs() < moved.retryAtMs) {
            done.run();
            return;
        }
        List<At> partitions = moved.topics.stream()
                .flatMap(name -> forwarded(name).stream())
                .flatMap(topic -> mirror.partitionsOf(topic).stream())
                .map(id -> new At(id.topic(), id.partition()))
                .toList();
        mirror.onLoop(
                flow.on(mirror.groups().standing(group, partitions))
                        .thenCompose(standing -> commit(group, moved, standing.offsets())),
                written -> {
                    failures.remove(group);
                    done.run();
                },
                failure -> {
                    onFailure(group, moved, failure);
                    done.run();
                });
    }

    private Optional<LocalTopic> forwarded(String name) {
        return mirror.cluster()
                .topic(name)
                .filter(topic -> topic.isForwarded() && mirror.name().equals(topic.mirror()));
    }

    private CompletableFuture<Void> commit(String group, Moved moved, Map<At, Committed> offsets) {
        Map<At, Committed> changed = new HashMap<>(offsets);
        // After a stop, an offset may refer to records that the source does not have.
        changed.keySet()
                .removeIf(at -> offsets.get(at).equals(moved.written.get(at))
                        || forwarded(at.topic()).isEmpty());
        return changed.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : onSource.commit(group, changed).thenRun(() -> moved.written.putAll(changed));
    }

    private void onFailure(String group, Moved moved, Throwable failure) {
        Errors error = Errors.forCode(Refused.codeOf(failure));
        String reason = failure instanceof Refused ? error.name() : Texts.reason(failure);
        if (error == Errors.GROUP_AUTHORIZATION_FAILED) {
            moved.retryAtMs = mirror.executor().elapsedMs() + DENIED_RETRY_MS;
            reason = "grant the mirror's principal READ on the group there";
        }
        if (groups.containsKey(group) && failures.put(group, reason) == null) {
            LOG.atWarn()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("group", Printable.logValue(group))
                    .addKeyValue("reason", reason)
                    .log("The offsets of a moved group were not committed on the source");
        }
    }
}
