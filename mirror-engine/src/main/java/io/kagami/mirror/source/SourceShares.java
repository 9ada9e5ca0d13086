package io.kagami.mirror.source;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.client.admin.Endpoint;
import io.kagami.protocol.client.admin.GroupCalls;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.admin.ShareGroupCalls;
import io.kagami.protocol.client.admin.ShareGroupCalls.Described;
import io.kagami.protocol.client.admin.ShareGroupCalls.Start;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * Reads and sets the state of the other cluster's share groups: start offsets, and where that cluster allows it, all that lies above them.
 * Used on the mirror's loop only.
 */
public final class SourceShares {
    /**
     * One partition of one group.
     *
     * @param state null after an error, and without a stored start offset
     * @param lag as the cluster reports it, or -1
     * @param whole whether the state has the acknowledgements
     */
    public record Row(ShareState state, Errors error, long lag, boolean whole) {}

    private final MirrorContext mirror;
    private final TargetClient client;
    private final ShareStateCopy states;
    private boolean denied;

    /** A cluster logs each denial, so ordinary syncs do not ask again before this time. On the monotonic clock, as is the next. */
    private long probeAtMs = Long.MIN_VALUE;

    private long unsupportedUntilMs = Long.MIN_VALUE;

    SourceShares(MirrorContext mirror, TargetClient client) {
        this.mirror = mirror;
        this.client = client;
        this.states = new ShareStateCopy(client);
    }

    private boolean wantsAcknowledgements() {
        return mirror.config().syncs().shareAcknowledgements();
    }

    /** @param repeats by group, the records that it would get again */
    public List<Notice> notices(Map<String, Long> repeats) {
        List<Notice> notices = new ArrayList<>();
        if (!repeats.isEmpty()) {
            notices.add(StatusCode.SHARE_REPEATS.of(
                    "records",
                    repeats.values().stream().mapToLong(Long::longValue).sum(),
                    "groups",
                    Texts.named(repeats.keySet(), Printable::of)));
            if (denied && wantsAcknowledgements()) {
                notices.add(StatusCode.SHARE_STATE_DENIED.of());
            }
        }
        return notices;
    }

    public CompletableFuture<Boolean> copiesAcknowledgements(String group) {
        if (!wantsAcknowledgements() || mirror.executor().elapsedMs() < unsupportedUntilMs) {
            return CompletableFuture.completedFuture(false);
        }
        return states.isAllowed(group).thenApply(allowed -> {
            denied = !allowed;
            probeAtMs = allowed ? Long.MIN_VALUE : nextRefreshMs();
            return allowed;
        });
    }

    private long nextRefreshMs() {
        return mirror.executor().elapsedMs() + mirror.options().refreshIntervalMs();
    }

    private void remember(Result<?> result) {
        denied |= ShareGroupCalls.isDenial(result);
        if (ShareGroupCalls.isUnsupported(result)) {
            unsupportedUntilMs = nextRefreshMs();
        }
    }

    /**
     * A group of another type has no rows.
     *
     * @param wanted the partitions whose acknowledgements may be read
     * @param moving whether the groups are about to move, so that a right that was just granted must count
     */
    CompletableFuture<Map<String, Result<Map<PartitionName, Row>>>> read(
            Endpoint coordinator, List<String> groups, Predicate<PartitionName> wanted, boolean moving) {
        return client.flow().on(ShareGroupCalls.offsets(coordinator, groups)).thenCompose(described -> {
            String any = groups.stream()
                    .filter(group -> described.get(group).ok()
                            && !described.get(group).value().isEmpty())
                    .findFirst()
                    .orElse(null);
            boolean asks = any != null && (moving || mirror.executor().elapsedMs() >= probeAtMs);
            return (asks ? copiesAcknowledgements(any) : CompletableFuture.completedFuture(false))
                    .thenCompose(whole -> rows(described, wanted, whole));
        });
    }

    private CompletableFuture<Map<String, Result<Map<PartitionName, Row>>>> rows(
            Map<String, Result<List<Described>>> described, Predicate<PartitionName> wanted, boolean whole) {
        Map<String, Result<Map<PartitionName, Row>>> results = new LinkedHashMap<>();
        List<CompletableFuture<Void>> reads = new ArrayList<>();
        described.forEach((group, result) -> {
            Map<PartitionName, Row> rows = new HashMap<>();
            results.put(
                    group,
                    new Result<>(result.ok() ? rows : null, result.errorCode(), result.message(), result.failure()));
            for (Described each : result.ok() ? result.value() : List.<Described>of()) {
                reads.add(row(group, each, whole && wanted.test(at(each))).thenAccept(row -> rows.put(at(each), row)));
            }
        });
        return Tasks.all(reads).thenApply(all -> results);
    }

    private static PartitionName at(Described row) {
        return new PartitionName(row.partition().topic(), row.partition().partition());
    }

    private CompletableFuture<Row> row(String group, Described described, boolean whole) {
        Start start = described.result().value();
        if (start == null || start.offset() < 0) {
            return CompletableFuture.completedFuture(
                    new Row(null, described.result().error(), -1, false));
        }
        Row startOnly = new Row(ShareState.at(start.offset()), Errors.NONE, start.lag(), false);
        if (!whole) {
            return CompletableFuture.completedFuture(startOnly);
        }
        return states.read(group, described.partition(), start.leaderEpoch()).thenApply(read -> {
            ShareState state = read.ok() && read.value().startOffset() >= 0 ? read.value() : null;
            remember(read);
            return ShareGroupCalls.isRefusal(read) ? startOnly : new Row(state, read.error(), start.lag(), true);
        });
    }

    /** The rows of a group that has no members before and after they are read; otherwise none. */
    public CompletableFuture<Map<PartitionName, Row>> readIfEmpty(String group) {
        return client.cluster().coordinator(group).thenCompose(node -> {
            Endpoint coordinator = Endpoint.of(client.cluster().client(), node.id());
            return isEmpty(coordinator, group)
                    .thenCompose(before -> read(coordinator, List.of(group), at -> before, true)
                            .thenCompose(rows -> isEmpty(coordinator, group)
                                    .thenApply(after ->
                                            before && after && rows.get(group).ok()
                                                    ? rows.get(group).value()
                                                    : Map.<PartitionName, Row>of())));
        });
    }

    private CompletableFuture<Boolean> isEmpty(Endpoint coordinator, String group) {
        return client.flow()
                .on(GroupCalls.describeShare(List.of(group)).sendTo(coordinator))
                .thenApply(results ->
                        results.get(group).ok() && results.get(group).value().members() == 0);
    }

    /** It can be repeated. If it fails midway, the group has its start offsets, and so skips nothing. */
    CompletableFuture<Void> write(Endpoint coordinator, String group, Map<PartitionName, ShareState> changes) {
        Map<TopicPartition, Long> starts = new LinkedHashMap<>();
        changes.forEach((at, state) -> starts.put(TargetLogs.topicPartition(at), state.startOffset()));
        return client.flow()
                .on(ShareGroupCalls.alter(group, starts).sendTo(coordinator))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        Causes.of(failure) instanceof UnsupportedApi
                                ? new Refused(Errors.UNSUPPORTED_VERSION.code(), "the target has no share groups")
                                : failure))
                .thenCompose(results -> {
                    results.values().forEach(result -> TargetClient.check(ApiKeys.ALTER_SHARE_GROUP_OFFSETS, result));
                    return changes.values().stream()
                                    .allMatch(state -> state.ranges().isEmpty())
                            ? CompletableFuture.completedFuture(false)
                            : copiesAcknowledgements(group);
                })
                .thenCompose(whole ->
                        whole ? writeRanges(coordinator, group, changes) : CompletableFuture.completedFuture(null));
    }

    private CompletableFuture<Void> writeRanges(
            Endpoint coordinator, String group, Map<PartitionName, ShareState> changes) {
        return client.flow()
                .on(ShareGroupCalls.offsets(coordinator, List.of(group)))
                .thenCompose(described -> {
                    List<CompletableFuture<Result<?>>> writes = new ArrayList<>();
                    for (Described each :
                            TargetClient.value(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, described.get(group))) {
                        ShareState state = changes.get(at(each));
                        if (state != null && !state.ranges().isEmpty()) {
                            writes.add(states.write(
                                    group,
                                    each.partition(),
                                    TargetClient.value(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, each.result())
                                            .leaderEpoch(),
                                    state));
                        }
                    }
                    return Tasks.all(writes).thenAccept(results -> {
                        for (Result<?> result : results) {
                            remember(result);
                            if (!ShareGroupCalls.isUnsupported(result)) {
                                TargetClient.check(ApiKeys.WRITE_SHARE_GROUP_STATE, result);
                            }
                        }
                    });
                });
    }
}
