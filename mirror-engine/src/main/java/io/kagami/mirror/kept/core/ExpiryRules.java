package io.kagami.mirror.kept.core;

import io.kagami.protocol.status.KeptItem.Expiry;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Decides which items of one inventory expire. An expiry deletes last copies, so every doubt delays it. */
public final class ExpiryRules {
    /** In a mirror with at most this many topics, any one topic is a third of them. */
    private static final int FEW_TOPICS = 3;

    private final long retentionMs;
    private final Predicate<String> exempt;
    private final Inventory inventory;
    private final boolean stopped;

    /** @param retentionMs negative if nothing expires */
    public ExpiryRules(long retentionMs, Predicate<String> exempt, Inventory inventory) {
        this.retentionMs = retentionMs;
        this.exempt = exempt;
        this.inventory = inventory;
        this.stopped = isMuchAffected();
    }

    /** An item that never expires counts too, because it shows the size of the mistake. An exempt one has had its decision. */
    private boolean isMuchAffected() {
        List<Item> affected = inventory.items().stream()
                .filter(item -> item.isCausedBySource() && !exempt.test(item.topic()))
                .toList();
        long topics = affected.stream().map(Item::topic).distinct().count();
        long allBytes = inventory.logBytes() + bytes(affected.stream().filter(item -> Item.isSaved(item.id())));
        int thirds = inventory.topics() <= FEW_TOPICS ? 2 : 1;
        return 3 * topics >= (long) thirds * inventory.topics()
                || (allBytes > 0 && 3 * bytes(affected.stream()) >= thirds * allBytes);
    }

    private static long bytes(Stream<Item> items) {
        return items.mapToLong(item -> Math.max(0, item.amount().bytes())).sum();
    }

    public Expiry standing(Item item, Countdown countdown) {
        if (retentionMs(item) < 0 || !item.mayExpire()) {
            return Expiry.NEVER;
        } else if (exempt.test(item.topic())) {
            return Expiry.EXEMPT;
        } else if (stopped && item.isCausedBySource()) {
            return Expiry.STOPPED;
        }
        return countdown.isWarning() && item.lifetimeMs() < 0 ? Expiry.IMMINENT : Expiry.SCHEDULED;
    }

    private long retentionMs(Item item) {
        return item.lifetimeMs() < 0 || retentionMs < 0
                ? Math.max(item.lifetimeMs(), retentionMs)
                : Math.min(item.lifetimeMs(), retentionMs);
    }

    /** The time that must still be counted, or -1 if the item does not expire. */
    public long remainingMs(Item item, Countdown countdown) {
        return isScheduled(item) ? countdown.remainingMs(retentionMs(item)) : -1;
    }

    private boolean isScheduled(Item item) {
        return standing(item, Countdown.START) == Expiry.SCHEDULED;
    }

    private boolean counts(Item item) {
        return isScheduled(item) && inventory.sourceResponds() && item.obstacle() == null;
    }

    /** The IDs of the items whose time runs now. */
    public Set<String> counting() {
        return inventory.items().stream().filter(this::counts).map(Item::key).collect(Collectors.toSet());
    }

    /**
     * The countdowns after this inventory.
     *
     * @param countingBefore {@link #counting} of the previous inventory; empty for a coordinator's first
     * @param sinceMs the monotonic time between the two
     */
    public Map<String, Countdown> advance(Map<String, Countdown> before, Set<String> countingBefore, long sinceMs) {
        Map<String, Countdown> after = new TreeMap<>();
        after.putAll(before);
        after.keySet().removeIf(id -> retentionMs < 0 || inventory.covers(id));
        for (Item item : inventory.items()) {
            if (retentionMs(item) < 0) {
                continue;
            }
            Countdown countdown = before.getOrDefault(item.key(), Countdown.START);
            if (counts(item)) {
                countdown = countdown.advance(countingBefore.contains(item.key()) ? sinceMs : 0, retentionMs(item));
            } else if (!isScheduled(item)) {
                countdown = countdown.withoutWarning();
            }
            after.put(item.key(), countdown);
        }
        return after;
    }

    public boolean isDue(Item item, Countdown countdown) {
        return counts(item) && (item.lifetimeMs() == 0 || countdown.isDue(retentionMs(item)));
    }
}
