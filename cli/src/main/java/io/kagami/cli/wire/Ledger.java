package io.kagami.cli.wire;

import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.PrivateApi;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Reads the loss ledger of a cluster, piece by piece. */
public final class Ledger {
    private final Wire wire;

    public Ledger(Wire wire) {
        this.wire = wire;
    }

    /** Losses, oldest first. {@code mirror} null for all */
    public void entries(String mirror, Predicate<String> topics, Consumer<Map<String, Object>> each) {
        read(false, mirror, topics, each);
    }

    /** Receipts of stops, oldest first. {@code mirror} null for all */
    public void receipts(String mirror, Predicate<String> topics, Consumer<Map<String, Object>> each) {
        read(true, mirror, topics, each);
    }

    private void read(boolean receipts, String mirror, Predicate<String> topics, Consumer<Map<String, Object>> each) {
        long from = 0;
        while (from >= 0) {
            ReadMirrorLedgerResponse answer = wire.mirrors(
                    PrivateApi.READ_MIRROR_LEDGER,
                    new ReadMirrorLedgerRequest(receipts, mirror, List.of(), from),
                    ReadMirrorLedgerResponse.class);
            wire.check(answer.errorCode(), answer.errorMessage(), "Cannot read the ledger");
            for (String text : answer.texts()) {
                Map<String, Object> record = parse(text);
                if (topics.test(String.valueOf(record.get("topic")))) {
                    each.accept(record);
                }
            }
            if (answer.nextOffset() >= 0 && answer.nextOffset() <= from) {
                throw new Refused("Invalid ledger response from " + wire.address()
                        + ": the next offset does not advance past " + from + ".");
            }
            from = answer.nextOffset();
        }
    }

    @SuppressWarnings("unchecked") // JSON objects have strings for names
    private Map<String, Object> parse(String text) {
        try {
            if (JsonText.read(text) instanceof Map<?, ?> map) {
                return (Map<String, Object>) map;
            }
            throw new IllegalArgumentException("not an object");
        } catch (IllegalArgumentException e) {
            throw new Refused("A record in the ledger of " + wire.address() + " cannot be parsed: " + e.getMessage());
        }
    }
}
