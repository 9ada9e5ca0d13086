package io.kagami.mirror.sync.configs;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.TailSearch.Verdict;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.RetentionCheck;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.protocol.Errors;

/**
 * Decides whether records that the source has deleted are deleted on the destination too. The deletion may come from a retention change that the
 * config sync has not seen yet, so the topic's configs are read again first, batched across partitions. Used on the mirror's loop only.
 */
public final class RetentionGuard implements RetentionCheck {
    private static final long READ_PAUSE_MS = 200;
    private static final long RETRY_MS = 1000;

    private record Check(String topic, BooleanSupplier wanted, CompletableFuture<Verdict> verdict) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final ConfigSync sync;
    /** Bounded by the partitions: each waits for its verdict before it checks again. */
    private final List<Check> waiting = new ArrayList<>();

    private boolean busy;

    public RetentionGuard(MirrorContext mirror, SourceCluster source, ConfigSync sync) {
        this.source = source;
        this.mirror = mirror;
        this.sync = sync;
    }

    @Override
    public boolean keeps(String topic) {
        return RetentionRules.hasOwnRetention(destination(topic)) || sync.isStartHeld(topic);
    }

    @Override
    public long sourceCopyStart(String topic, int partition) {
        return sync.sourceConfigs().startOffsets(topic).leftOut(partition).endOffset();
    }

    @Override
    public CompletableFuture<Verdict> check(String topic, BooleanSupplier wanted) {
        if (keeps(topic)) {
            return completedFuture(verdict(topic, true));
        }
        Check check = new Check(topic, wanted, new CompletableFuture<>());
        waiting.add(check);
        if (!busy) {
            busy = true;
            mirror.executor().post(this::read);
        }
        return check.verdict();
    }

    @Override
    public long tombstoneRetentionMs(String topic) {
        String key = "delete.retention.ms";
        long own = Long.parseLong(destination(topic).value(key));
        return sync.sourceConfigs()
                .last(topic)
                .map(configs -> configs.values().get(key))
                .filter(value -> value.matches("\\d{1,18}"))
                .map(value -> Math.min(own, Long.parseLong(value)))
                .orElse(own);
    }

    @Override
    public CompletableFuture<Restored> afterRestore(String topic) {
        return sync.sourceConfigs().read(List.of(topic)).thenApply(found -> {
            if (!found.problems().isEmpty() && !sync.sourceConfigs().isDenied(topic)) {
                throw new Refused(
                        Errors.NETWORK_EXCEPTION.code(), found.problems().get(0).text());
            }
            return new Restored(
                    sync.afterRestore(topic), sync.held(topic, true).plus(new HeldRecords(keeps(topic), false)));
        });
    }

    private void read() {
        if (waiting.isEmpty()) {
            busy = false;
            return;
        }
        List<Check> batch = List.copyOf(waiting);
        waiting.clear();
        List<String> topics = batch.stream()
                .filter(check -> check.wanted().getAsBoolean())
                .map(Check::topic)
                .distinct()
                .toList();
        boolean acceptsAll = mirror.config().syncs().destructiveConfigs();
        mirror.whenDone(
                sync.sourceConfigs().read(acceptsAll ? List.of() : topics),
                found -> mirror.whenDone(source.identity().confirm(topics), doubts -> {
                    for (Check check : batch) {
                        boolean fresh = acceptsAll || found.configs().containsKey(check.topic());
                        boolean valid = check.wanted().getAsBoolean() && !doubts.containsKey(check.topic());
                        check.verdict().complete(valid ? verdict(check.topic(), fresh) : Verdict.UNKNOWN);
                    }
                    mirror.executor()
                            .after(
                                    found.problems().isEmpty() && doubts.isEmpty() ? READ_PAUSE_MS : RETRY_MS,
                                    this::read);
                }));
    }

    private Verdict verdict(String topic, boolean fresh) {
        DestinationConfigs destination = destination(topic);
        if (RetentionRules.hasOwnRetention(destination)) {
            return Verdict.OWN_RETENTION;
        }
        if (sync.held(topic, mirror.isRestoring(topic)).deleted()) {
            sync.holdStart(topic);
            return Verdict.HELD;
        }
        // If the source does not reveal its configs, its log start offset is the only bound on the copy's size.
        boolean hidden = sync.sourceConfigs().isDenied(topic)
                || !RetentionRules.placeholderKeys(destination).isEmpty();
        return fresh || hidden ? Verdict.DELETE : Verdict.UNKNOWN;
    }

    private DestinationConfigs destination(String topic) {
        return mirror.destinationConfigs(mirror.cluster().configs().overrides(topic));
    }
}
