package io.kagami.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.kept.core.Countdown;
import io.kagami.mirror.kept.core.ExpiryRules;
import io.kagami.mirror.kept.core.Inventory;
import io.kagami.mirror.kept.core.Item;
import io.kagami.mirror.kept.core.Rows;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.protocol.status.KeptItem;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Counts the time of each item on the monotonic clock, and stores it for the next coordinator. Time that was not stored is counted again, so a restart
 * can only delay an expiry. Used on the mirror's loop only.
 */
final class ExpiryTimer {
    private static final long INTERVAL_MS_MAX = 30_000;
    private static final int SURVEYS_PER_RETENTION = 20;

    /** A restart loses at most this fraction of the retention. */
    private static final int WRITES_PER_RETENTION = 500;

    private static final int ROWS_PER_WRITE = 10_000;

    private final MirrorContext mirror;

    /** Null until it has been loaded, and after a failed write. */
    private Map<String, Countdown> stored;

    private Map<String, Countdown> countdowns;
    private Set<String> counting = Set.of();
    private long countedAtMs;
    private long storedAtMs;

    ExpiryTimer(MirrorContext mirror) {
        this.mirror = mirror;
    }

    long intervalMs() {
        long retentionMs = mirror.config().kept().retentionMs();
        return retentionMs < 0 ? INTERVAL_MS_MAX : Math.min(INTERVAL_MS_MAX, retentionMs / SURVEYS_PER_RETENTION);
    }

    private ExpiryRules rules(Inventory inventory) {
        MirrorConfig.Kept config = mirror.config().kept();
        return new ExpiryRules(config.retentionMs(), config.exempt()::includes, inventory);
    }

    private Countdown countdown(Item item) {
        return countdowns == null ? Countdown.START : countdowns.getOrDefault(item.key(), Countdown.START);
    }

    Predicate<Item> due(Inventory inventory) {
        ExpiryRules rules = rules(inventory);
        return item -> rules.isDue(item, countdown(item));
    }

    /** The items whose time runs, however much of it is left. */
    Predicate<Item> scheduled(Inventory inventory) {
        Set<String> keys = rules(inventory).counting();
        return item -> keys.contains(item.key());
    }

    /** @param items of the inventory */
    List<KeptItem> rows(Inventory inventory, List<Item> items) {
        ExpiryRules rules = rules(inventory);
        return Rows.merge(items.stream()
                .map(item -> {
                    long remainingMs = rules.remainingMs(item, countdown(item));
                    long pendingMs = counting.contains(item.key()) ? uncountedMs() : 0;
                    return Rows.of(
                            item.restrict(mirror.config().prefix().isEmpty(), true, null),
                            rules.standing(item, countdown(item)),
                            remainingMs < 0 ? -1 : mirror.executor().nowMs() + Math.max(0, remainingMs - pendingMs));
                })
                .toList());
    }

    /** The time that {@link #advance} would add now. Nothing was observed during a pause of the process or a slow survey, so it is limited. */
    private long uncountedMs() {
        return Math.min(mirror.executor().elapsedMs() - countedAtMs, intervalMs());
    }

    /** For a caller that only reads. It starts no load beside a write. */
    CompletableFuture<Void> loaded() {
        return countdowns == null ? load() : completedFuture(null);
    }

    CompletableFuture<Void> load() {
        if (stored != null) {
            return completedFuture(null);
        }
        return mirror.flow()
                .on(mirror.failovers().load(mirror.name(), Table.KEPT))
                .thenAccept(rows -> {
                    if (stored != null) {
                        return;
                    }
                    stored = new TreeMap<>();
                    rows.forEach((id, row) -> stored.put(id, Countdown.decode(row)));
                    countdowns = countdowns == null ? new TreeMap<>(stored) : countdowns;
                });
    }

    /** Requires {@link #load}. Calls must not overlap. */
    CompletableFuture<Void> advance(Inventory inventory) {
        long nowMs = mirror.executor().elapsedMs();
        ExpiryRules rules = rules(inventory);
        countdowns = rules.advance(countdowns, counting, uncountedMs());
        counting = rules.counting();
        countedAtMs = nowMs;
        long retentionMs = mirror.config().kept().retentionMs();
        boolean periodic = nowMs - storedAtMs
                >= (retentionMs < 0 ? KeptRange.Purpose.PURGE_LIFETIME_MS_MAX : retentionMs) / WRITES_PER_RETENTION;
        Map<String, Countdown> changes = new TreeMap<>();
        stored.keySet().stream().filter(id -> !countdowns.containsKey(id)).forEach(id -> changes.put(id, null));
        countdowns.forEach((id, countdown) -> {
            Countdown old = stored.getOrDefault(id, Countdown.START);
            if (old.dueMs() != countdown.dueMs() || (periodic && !old.equals(countdown))) {
                changes.put(id, countdown);
            }
        });
        storedAtMs = periodic ? nowMs : storedAtMs;
        return changes.isEmpty() ? completedFuture(null) : write(changes);
    }

    /** Rows beyond the limit still differ at the next call. */
    private CompletableFuture<Void> write(Map<String, Countdown> changes) {
        Map<String, Countdown> after = new TreeMap<>(stored);
        Map<String, ByteBuffer> rows = new TreeMap<>();
        changes.keySet().stream().limit(ROWS_PER_WRITE).forEach(id -> {
            rows.put(id, changes.get(id) == null ? null : changes.get(id).encode());
            after.compute(id, (same, old) -> changes.get(id));
        });
        stored = null;
        return mirror.flow()
                .on(mirror.failovers().write(mirror.name(), Table.KEPT, rows))
                .thenRun(() -> stored = after);
    }
}
