package io.kagami.cli.demo;

import io.kagami.protocol.client.blocking.Wire;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The committed records of the demo's bank.
 *
 * @param transfers each is "ID PAYER PAYEE CENTS"
 * @param debits each is "ID ACCOUNT CENTS", as is each credit
 */
record Books(List<String> transfers, List<String> debits, List<String> credits) {
    static final String TRANSFERS = "transfers";
    static final String DEBITS = "debits";
    static final String CREDITS = "credits";
    static final List<String> TOPICS = List.of(TRANSFERS, DEBITS, CREDITS);

    /** @param surplus the entries that repeat another, or that no transfer has ordered */
    record Audit(long missing, long surplus) {
        boolean balances() {
            return missing == 0 && surplus == 0;
        }
    }

    static Books read(Wire cluster) {
        return new Books(
                VisibleRecords.values(cluster, TRANSFERS),
                VisibleRecords.values(cluster, DEBITS),
                VisibleRecords.values(cluster, CREDITS));
    }

    static long cents(List<String> entries) {
        return entries.stream()
                .mapToLong(entry -> Long.parseLong(entry.substring(entry.lastIndexOf(' ') + 1)))
                .sum();
    }

    /** Each transfer must have exactly one debit and one credit, with its accounts and its amount. */
    Audit audit() {
        Map<String, Long> due = new HashMap<>();
        for (String transfer : transfers) {
            String[] field = transfer.split(" ", -1);
            due.merge(String.join(" ", DEBITS, field[0], field[1], field[3]), 1L, Long::sum);
            due.merge(String.join(" ", CREDITS, field[0], field[2], field[3]), 1L, Long::sum);
        }
        debits.forEach(entry -> due.merge(DEBITS + " " + entry, -1L, Long::sum));
        credits.forEach(entry -> due.merge(CREDITS + " " + entry, -1L, Long::sum));
        return new Audit(
                due.values().stream().mapToLong(count -> Math.max(0, count)).sum(),
                due.values().stream().mapToLong(count -> Math.max(0, -count)).sum());
    }
}
