package io.kagami.cli.demo;

import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.security.MirrorLogin;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * The demo of a consistent failover: the source is killed under an exactly-once bank while one of its topics lags, and the bank continues on Kagami. Each
 * step throws {@link DemoFailed} unless its result is the one that it prints. Blocks; for one thread.
 */
final class Disaster {
    private static final int ORDERS_PER_STEP = 60;
    private static final int BOOKED_MIN = 1_000;
    private static final int TORN_MIN = 300;
    private static final long PATIENCE_MS = 90_000;

    private final ForkedKafka kafka;
    private final Wire source;
    private final Wire destination;
    private final String mirror;
    private final Screen screen;
    private final Steps steps;

    Disaster(ForkedKafka kafka, Wire source, Wire destination, String mirror, Screen screen, Steps steps) {
        this.kafka = kafka;
        this.source = source;
        this.destination = destination;
        this.mirror = mirror;
        this.screen = screen;
        this.steps = steps;
    }

    void run(MirrorLogin security) {
        steps.begin("Starting a bank on the source");
        SourceWriter writer = new SourceWriter(source);
        Books.TOPICS.forEach(topic -> writer.create(topic, Bank.PARTITIONS, Map.of()));
        Bank bank = new Bank(source, InstantSource.system());
        work(bank);
        steps.done("Started a bank that books each transfer's debit and credit in one transaction");
        mirror(bank, security);
        lag(bank);
        steps.begin("Killing the source");
        kafka.kill(1);
        steps.done("Killed the source with SIGKILL");
        failOver();
        continueBank();
        audit();
    }

    private static void work(Bank bank) {
        bank.order(ORDERS_PER_STEP);
        bank.book();
    }

    private void mirror(Bank bank, MirrorLogin security) {
        steps.begin("Mirroring the running bank");
        new MirrorRun(destination, mirror, screen, steps).start(kafka.bootstrap(), security, Map.of());
        await(bank, "a consistent cut", this::hasCut);
        await(bank, "the bank's records", () -> count(Books.CREDITS) >= BOOKED_MIN);
        steps.done("Mirrored the running bank");
    }

    private boolean hasCut() {
        CutStatus cut =
                destination.describeMirrors(List.of(mirror)).get(0).health().cut();
        if (cut == null) {
            return false;
        }
        steps.show(cut.remarks().stream().map(Notice::text).toList());
        return cut.isProven() && cut.notes().isEmpty();
    }

    private void lag(Bank bank) {
        steps.begin("Letting topic " + Books.CREDITS + " fall behind");
        command(PrivateApi.PAUSE_MIRROR_TOPICS, Books.CREDITS, List.of(), "Cannot pause the mirror");
        await(bank, "a lag", () -> count(Books.DEBITS) - count(Books.CREDITS) >= TORN_MIN);
        steps.done("Paused the mirror of topic " + Books.CREDITS + ", to imitate a lagging partition");
    }

    private void failOver() {
        Books torn = Books.read(destination);
        steps.print("    Kagami has " + Numbers.count(torn.debits().size()) + " debits, but "
                + Numbers.count(torn.credits().size()) + " credits: "
                + amount(Books.cents(torn.debits()) - Books.cents(torn.credits())) + " is in no account.");
        steps.begin("Failing over");
        MirrorResponse stopped = command(PrivateApi.STOP_MIRROR_TOPICS, "all", List.of(), "Cannot fail over");
        if (stopped.notices().stream().noneMatch(notice -> notice.is(StatusCode.CUT_REACHED))) {
            throw new DemoFailed("The failover did not reach the cut: " + String.join("; ", stopped.warnings()));
        }
        Books cut = Books.read(destination);
        steps.done("Failed over to the consistent cut, with "
                + Numbers.count(cut.debits().size()) + " debits and "
                + Numbers.count(cut.credits().size()) + " credits");
    }

    private void continueBank() {
        steps.begin("Starting the same bank on Kagami");
        int before = count(Books.CREDITS);
        int transfers = count(Books.TRANSFERS);
        new Bank(destination, InstantSource.system()).book();
        // The markers of a transaction follow its commit.
        await("the last entries", () -> Math.min(count(Books.DEBITS), count(Books.CREDITS)) >= transfers);
        steps.done("Continued the bank on Kagami, where it booked " + Numbers.count(count(Books.CREDITS) - before)
                + " more transfers");
    }

    private void audit() {
        steps.begin("Comparing every debit and credit with its transfer");
        Books books = Books.read(destination);
        Books.Audit audit = books.audit();
        if (!audit.balances()) {
            throw new DemoFailed("The books do not balance: " + audit.missing() + " entries are missing, and "
                    + audit.surplus() + " are repeated or have no transfer.");
        }
        steps.done("Compared every debit and credit with its transfer");
        Table table = new Table("TOPIC", "RECORDS", "AMOUNT");
        row(table, Books.TRANSFERS, books.transfers());
        row(table, Books.DEBITS, books.debits());
        row(table, Books.CREDITS, books.credits());
        steps.print("");
        table.lines().forEach(line -> steps.print("  " + line));
    }

    private static void row(Table table, String topic, List<String> records) {
        table.row(topic, Numbers.count(records.size()), amount(Books.cents(records)));
    }

    private static String amount(long cents) {
        return String.format(Locale.ROOT, "$%,.2f", cents / 100.0);
    }

    private int count(String topic) {
        return VisibleRecords.values(destination, topic).size();
    }

    private MirrorResponse command(PrivateApi api, String topics, List<String> options, String failure) {
        MirrorResponse response = destination.mirrors(
                api, new MirrorTopicsRequest(mirror, List.of(topics), List.of(), options), MirrorResponse.class);
        destination.check(response.errorCode(), response.errorMessage(), failure);
        response.topics().forEach(topic -> destination.check(topic.errorCode(), topic.errorMessage(), failure));
        return response;
    }

    /** The bank works meanwhile. */
    private void await(Bank bank, String what, BooleanSupplier arrived) {
        await(what, () -> {
            work(bank);
            return arrived.getAsBoolean();
        });
    }

    private void await(String what, BooleanSupplier arrived) {
        for (long deadlineMs = steps.nowMs() + PATIENCE_MS; !arrived.getAsBoolean(); SourceWriter.pause()) {
            if (steps.nowMs() >= deadlineMs) {
                throw new DemoFailed("The demo timed out waiting for " + what + ".");
            }
        }
    }
}
