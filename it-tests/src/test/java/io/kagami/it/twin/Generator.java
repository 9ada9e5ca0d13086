package io.kagami.it.twin;

import io.kagami.it.support.Fill;
import io.kagami.it.twin.Recipe.Clock;
import io.kagami.it.twin.Recipe.Gaps;
import io.kagami.it.twin.Recipe.SizeLimit;
import io.kagami.it.twin.Recipe.Start;
import io.kagami.it.twin.Recipe.Trait;
import io.kagami.it.twin.Recipe.Transactions;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Draws the recipe of one topic.
 *
 * <p>Kafka removes records by the segment, and no client sees where a segment ends. So a record that retention or the cleaner may remove is left in
 * the log only where the ends do not decide: in a partition that fits into one segment.
 */
final class Generator {
    private static final int MIB = 1 << 20;
    private static final List<String> NAMES = List.of(
            "orders-%d",
            "orders-%d",
            "shop.Orders.v%d",
            "_state-%d",
            "__heartbeat-%d",
            "app-store%d-changelog",
            "capped-%d",
            "%d-" + "long".repeat(55));

    private final SplittableRandom random;
    private final Set<Ability> abilities;
    private final Set<Trait> traits = EnumSet.noneOf(Trait.class);
    private final Map<String, String> configs = new TreeMap<>();

    private Generator(long seed, Set<Ability> abilities) {
        this.random = new SplittableRandom(seed);
        this.abilities = abilities;
    }

    /** @param abilities those that the topic may use */
    static Recipe recipe(long seed, int number, Set<Ability> abilities) {
        return new Generator(seed * 1_000_003 + number, abilities).draw(number);
    }

    private Recipe draw(int number) {
        String policy = pick("delete", "delete", "delete", "compact", "compact", "compact,delete");
        boolean compacted = policy.contains("compact");
        if (compacted || chance(30)) {
            configs.put("cleanup.policy", policy);
        }
        Clock clock = chance(25) ? Clock.DAILY : pick(Clock.values());
        Transactions transactions = drawTransactions(clock);
        int batches = chance(4) ? 0 : random.nextInt(4, 60);

        boolean oneSegment = drawSegments(transactions);
        Gaps gaps = compacted ? drawCompaction(oneSegment) : Gaps.NONE;
        boolean tiered = !compacted && abilities.contains(Ability.TIERED_STORAGE) && chance(20);
        if (tiered) {
            configs.putAll(
                    Map.of("remote.storage.enable", "true", "retention.ms", "-1", "local.retention.ms", "3600000"));
        } else {
            drawRetention(clock, batches, oneSegment && !compacted);
        }
        SizeLimit sizeLimit =
                tiered || policy.equals("compact") ? SizeLimit.NONE : drawSizeLimit(transactions, compacted);
        drawAdmission(clock);
        drawUsers();
        return new Recipe(
                number,
                random.nextLong(),
                pick(NAMES).formatted(number),
                pick(1, 1, 1, 2, 3),
                batches,
                pick(1, 1, 5, 40),
                pick(Fill.CODECS),
                clock,
                transactions,
                gaps,
                // Kafka's search by time gives up if only a deleted record of the first segment is late enough.
                clock == Clock.SHUFFLED || chance(55) ? Start.ZERO : pick(Start.INSIDE, Start.FAR),
                sizeLimit,
                traits,
                configs);
    }

    /**
     * What applications and operators do to a topic after its move: they write, delete records, add partitions and groups, and change its configs.
     *
     * @param abilities those of the cluster that has it now
     */
    static Recipe sequel(Recipe first, Set<Ability> abilities) {
        return new Generator(first.seed(), abilities).drawSequel(first);
    }

    private Recipe drawSequel(Recipe first) {
        traits.add(Trait.SEQUEL);
        Stream.of(Trait.CONSUMER_GROUP, Trait.SHARE_GROUP, Trait.DENY, Trait.DENY_PREPARED)
                .filter(first::has)
                .forEach(traits::add);
        maybe(30, Trait.CONSUMER_GROUP);
        boolean compacted = first.isCompacted();
        if (compacted) {
            configs.put("cleanup.policy", first.configs().get("cleanup.policy"));
        }
        Clock clock = first.clock().step().isZero() ? first.clock() : Clock.NOW;
        Transactions transactions = drawTransactions(clock);
        boolean oneSegment = drawSegments(transactions);
        Gaps gaps = compacted ? drawCompaction(oneSegment) : Gaps.NONE;
        // A marker of the first recipe has the present time, and would keep its segment.
        if (!compacted
                && clock != first.clock()
                && first.transactions() == Transactions.NONE
                && maybe(40, Trait.EXPIRES_PAST)) {
            traits.remove(Trait.LATE_ROLL_TIME);
            configs.putAll(
                    Map.of("retention.ms", millis(Duration.ofHours(2)), "segment.ms", millis(Duration.ofHours(1))));
        } else {
            drawRetention(first.clock(), first.batches(), false);
        }
        drawAdmission(clock);
        // A rollback brings another value of these, but does not remove the old topic's override.
        Stream.of("compression.type", "min.cleanable.dirty.ratio")
                .filter(first.configs()::containsKey)
                .forEach(key -> configs.putIfAbsent(key, first.configs().get(key)));
        return new Recipe(
                first.number(),
                random.nextLong(),
                first.name(),
                first.partitions() + pick(0, 0, 0, 1),
                chance(10) ? 0 : random.nextInt(4, 60),
                pick(1, 1, 5, 40),
                pick(Fill.CODECS),
                clock,
                transactions,
                gaps,
                compacted || first.clock() == Clock.SHUFFLED || chance(65) ? Start.ZERO : pick(Start.INSIDE, Start.FAR),
                compacted || chance(75) ? SizeLimit.NONE : pick(SizeLimit.ROOMY, SizeLimit.TIGHT),
                traits,
                configs);
    }

    private Transactions drawTransactions(Clock clock) {
        return clock == Clock.NONE || clock == Clock.SOME || chance(65)
                ? Transactions.NONE
                : pick(
                        Transactions.COMMITTED,
                        Transactions.SOME_ABORTED,
                        Transactions.SOME_ABORTED,
                        Transactions.LARGE_ABORT);
    }

    /** Returns whether each partition fits into one segment. */
    private boolean drawSegments(Transactions transactions) {
        if (chance(45)) {
            configs.put("segment.ms", millis(pick(Duration.ofHours(6), Duration.ofDays(2), Duration.ofDays(365))));
            maybe(40, Trait.LATE_ROLL_TIME);
        }
        if (maybe(22, Trait.BULK)) {
            set("segment.bytes", abilities.contains(Ability.SMALL_SEGMENTS) && chance(40) ? MIB / 16 : MIB);
            return false;
        } else if (transactions == Transactions.LARGE_ABORT) {
            set("segment.bytes", MIB);
            return false;
        } else if (maybe(8, Trait.LARGE_RECORD)) {
            if (chance(50)) {
                set("max.message.bytes", 2 * MIB);
            }
        } else if (chance(25)) {
            set("segment.bytes", pick(MIB, 16 * MIB));
        }
        return true;
    }

    private Gaps drawCompaction(boolean oneSegment) {
        if (oneSegment) {
            maybe(70, Trait.UPDATES);
        }
        if (chance(50)) {
            configs.put("min.cleanable.dirty.ratio", pick("0.01", "0.9"));
        }
        if (chance(30)) {
            configs.put("delete.retention.ms", millis(pick(Duration.ofHours(2), Duration.ofDays(90))));
        }
        if (chance(15)) {
            configs.put("min.compaction.lag.ms", millis(Duration.ofDays(365)));
        }
        return pick(Gaps.NONE, Gaps.FEW, Gaps.FEW, Gaps.FEW, Gaps.MANY);
    }

    /** @param mayExpire whether the retention may be shorter than the age of a record */
    private void drawRetention(Clock clock, int batches, boolean mayExpire) {
        Duration oldest = clock.step().multipliedBy(Script.oldestSteps(batches));
        if (mayExpire && !oldest.isZero() && chance(50)) {
            configs.put(
                    "retention.ms", millis(clock.step().multipliedBy(random.nextInt(2, Script.oldestSteps(batches)))));
        } else if (chance(40)) {
            configs.put("retention.ms", millis(oldest.plusHours(1)));
        } else if (chance(30) || oldest.compareTo(Site.DEFAULT_RETENTION) >= 0) {
            configs.put("retention.ms", "-1");
        }
    }

    private SizeLimit drawSizeLimit(Transactions transactions, boolean compacted) {
        if (traits.contains(Trait.BULK) && !compacted && chance(40)) {
            return SizeLimit.REACHED;
        }
        return chance(transactions == Transactions.LARGE_ABORT ? 70 : 30)
                ? pick(SizeLimit.ROOMY, SizeLimit.TIGHT)
                : SizeLimit.NONE;
    }

    private void drawAdmission(Clock clock) {
        if (clock == Clock.APPEND) {
            configs.put("message.timestamp.type", "LogAppendTime");
        }
        if (chance(15)) {
            configs.put("compression.type", pick("uncompressed", "gzip", "zstd"));
        }
        if (chance(20)) {
            boolean one = abilities.contains(Ability.ONE_TIMESTAMP_LIMIT)
                    && (!abilities.contains(Ability.TWO_TIMESTAMP_LIMITS) || chance(50));
            configs.put("message.timestamp." + (one ? "difference" : pick("before", "after")) + ".max.ms", "600000");
        }
        if (!traits.contains(Trait.LARGE_RECORD) && chance(10)) {
            set("max.message.bytes", pick(2_000, 5 * MIB));
        }
    }

    private void drawUsers() {
        maybe(60, Trait.CONSUMER_GROUP);
        maybe(12, Trait.PREPARED);
        if (abilities.contains(Ability.SHARE_GROUPS)) {
            maybe(20, Trait.SHARE_GROUP);
        }
        if (abilities.contains(Ability.ACLS) && maybe(8, Trait.DENY)) {
            maybe(60, Trait.DENY_PREPARED);
        }
    }

    private void set(String key, int value) {
        configs.put(key, Integer.toString(value));
    }

    private static String millis(Duration duration) {
        return Long.toString(duration.toMillis());
    }

    private boolean maybe(int percent, Trait trait) {
        return chance(percent) && traits.add(trait);
    }

    private boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }

    @SafeVarargs
    private <T> T pick(T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
