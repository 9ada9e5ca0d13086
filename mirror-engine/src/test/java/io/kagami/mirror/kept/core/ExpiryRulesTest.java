package io.kagami.mirror.kept.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.copy.FileRules;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.KeptItem.Expiry;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExpiryRulesTest {
    private static final long HOUR_MS = 3_600_000;
    private static final long DAY_MS = 24 * HOUR_MS;
    private static final Item ORDERS = item("orders", Cause.DELETED, 10);

    private long retentionMs = 7 * DAY_MS;
    private Set<String> exempt = Set.of();
    private Inventory inventory = inventory(10, 1000, ORDERS);
    private Map<String, Countdown> countdowns = Map.of();
    private Set<String> counting = Set.of();

    private static Item item(String topic, Cause cause, long bytes) {
        return new Item(
                Item.id(topic, cause, bytes),
                topic,
                Uuid.ONE_UUID,
                cause,
                new Amount(1, true, bytes),
                true,
                true,
                null,
                null);
    }

    private static Inventory inventory(int topics, long bytes, Item... items) {
        return new Inventory(List.of(items), Set.of(), true, true, topics, bytes);
    }

    private ExpiryRules rules() {
        return new ExpiryRules(retentionMs, exempt::contains, inventory);
    }

    /** Surveys now, and then once an hour. */
    private void pass(long hours) {
        for (long hour = 0; hour <= hours; hour++) {
            countdowns = rules().advance(countdowns, counting, hour == 0 ? 0 : HOUR_MS);
            counting = rules().counting();
        }
    }

    private Countdown countdown(Item item) {
        return countdowns.getOrDefault(item.id(), Countdown.START);
    }

    private Expiry standing(Item item) {
        return rules().standing(item, countdown(item));
    }

    private void assertDueAfter(long hours, Item item) {
        pass(hours - 1);
        assertThat(rules().isDue(item, countdown(item))).isFalse();
        assertThat(rules().remainingMs(item, countdown(item))).isBetween(1L, HOUR_MS);
        pass(1);
        assertThat(rules().isDue(item, countdown(item))).isTrue();
    }

    @Test
    void theWarningBeginsADayAhead() {
        retentionMs = 30 * DAY_MS;
        pass(29 * 24 - 1);
        assertThat(standing(ORDERS)).isEqualTo(Expiry.SCHEDULED);
        pass(1);
        assertThat(standing(ORDERS)).isEqualTo(Expiry.IMMINENT);
        assertDueAfter(24, ORDERS);
    }

    @Test
    void nothingIsCountedWithoutTheConfig() {
        pass(100);
        retentionMs = -1;
        pass(1000);
        assertThat(countdowns).isEmpty();
        assertThat(standing(ORDERS)).isEqualTo(Expiry.NEVER);
        retentionMs = 7 * DAY_MS;
        assertDueAfter(7 * 24, ORDERS);
    }

    @Test
    void aLoweredRetentionKeepsTheWarning() {
        retentionMs = 30 * DAY_MS;
        pass(20 * 24);
        retentionMs = 10_000;
        assertDueAfter(24, ORDERS);
    }

    @Test
    void aRaisedRetentionAppliesAtOnce() {
        pass(7 * 24);
        retentionMs = 9 * DAY_MS;
        assertThat(rules().isDue(ORDERS, countdown(ORDERS))).isFalse();
        pass(0);
        assertThat(standing(ORDERS)).isEqualTo(Expiry.SCHEDULED);
        assertDueAfter(48, ORDERS);
    }

    @Test
    void aSilentSourceOrLeaderStopsTheCountAndKeepsIt() {
        pass(24);
        inventory = new Inventory(List.of(ORDERS), Set.of(), true, false, 10, 1000);
        pass(1000);
        inventory = new Inventory(List.of(), Set.of("orders"), true, true, 10, 1000);
        pass(1000);
        inventory = inventory(10, 1000, ORDERS.restrict(true, true, "an undo is running"));
        pass(1000);
        inventory = inventory(10, 1000, ORDERS);
        countdowns = rules().advance(countdowns, counting, DAY_MS);
        assertDueAfter(6 * 24, ORDERS);
    }

    @Test
    void aFurtherOrRepeatedMistakeHasItsFullTime() {
        pass(6 * 24);
        Item further = item("orders", Cause.RECREATED, 10);
        inventory = inventory(10, 1000, further);
        assertDueAfter(7 * 24, further);
        inventory = inventory(10, 1000, ORDERS);
        assertDueAfter(7 * 24, ORDERS);
    }

    @Test
    void theEndOfAnExemptionBringsAFullWarning() {
        pass(7 * 24 - 1);
        exempt = Set.of("orders");
        pass(1000);
        assertThat(standing(ORDERS)).isEqualTo(Expiry.EXEMPT);
        exempt = Set.of();
        assertDueAfter(24, ORDERS);
    }

    @ParameterizedTest
    @CsvSource({
        "10, 3, 10, false",
        "9, 3, 10, true",
        "10, 1, 333, false",
        "10, 1, 334, true",
        "1, 1, 10, true",
        "2, 1, 500, false",
        "2, 1, 700, true",
        "3, 1, 400, false",
        "3, 2, 10, true"
    })
    void theExpiryStopsIfMuchIsAffected(int topics, int affected, long bytesEach, boolean stops) {
        Item[] items = IntStream.range(0, affected)
                .mapToObj(number -> item("t" + number, Cause.DELETED, bytesEach))
                .toArray(Item[]::new);
        inventory = inventory(topics, 1000, items);
        pass(7 * 24);
        assertThat(standing(items[0])).isEqualTo(stops ? Expiry.STOPPED : Expiry.IMMINENT);
        assertThat(rules().isDue(items[0], countdown(items[0]))).isEqualTo(!stops);
    }

    @Test
    void theFilesOfADrillNeitherStopTheExpiryNorWaitForIt() {
        Item drill = item("clicks", Cause.DISCARDED, 5000);
        inventory = inventory(10, 1000, ORDERS, drill);
        assertThat(standing(ORDERS)).isEqualTo(Expiry.SCHEDULED);
        inventory = inventory(10, 1000, ORDERS, drill, item("clicks", Cause.UNREAD_DELETED, 5000));
        assertThat(standing(ORDERS)).isEqualTo(Expiry.STOPPED);
        assertDueAfter(7 * 24, drill);
    }

    @ParameterizedTest
    @CsvSource({
        "TAIL_SALVAGED, false, false",
        "TARGET_SALVAGED, false, false",
        "TAIL_BACKUP, false, false",
        "TAIL_SALVAGED, true, true",
        "DAMAGED, true, false",
        "QUARANTINED, true, false",
        "UNDONE, false, true",
        "UNREAD_DELETED, false, true"
    })
    void anUnappendedTailAndDamageNeverExpire(LedgerEntry.Kind kind, boolean acknowledged, boolean expires) {
        Cause cause = FileRules.causeOf(List.of(kind));
        Item file = item("orders", cause, 10).restrict(true, FileRules.mayExpire(cause, acknowledged), null);
        inventory = inventory(10, 1000, file);
        pass(1000);
        assertThat(rules().isDue(file, countdown(file))).isEqualTo(expires);
    }

    @Test
    void aRowHasTheSumAndTheEarliestExpiryOfItsParts() {
        Item bounded = item("orders", Cause.TAIL, 1).with(Amount.ofOffsets(5, 20));
        Item counted = item("orders", Cause.TAIL, 2);
        assertThat(Rows.merge(List.of(Rows.of(bounded, Expiry.NEVER, -1), Rows.of(counted, Expiry.IMMINENT, 7))))
                .containsExactly(new KeptItem(
                        "orders",
                        Cause.TAIL,
                        List.of(bounded.id(), counted.id()),
                        6,
                        false,
                        22,
                        true,
                        Expiry.IMMINENT,
                        7,
                        null,
                        null));
    }
}
