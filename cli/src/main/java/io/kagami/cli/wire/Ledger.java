package io.kagami.cli.wire;

import static io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerRequest.ENTRIES_MAX;

import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.LedgerEntryState;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.ledger.LedgerJson;
import io.kagami.protocol.ledger.Receipt;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;

/** Reads the loss ledger of a cluster, piece by piece. */
public final class Ledger {

    private final Wire wire;
    private final Consumer<String> warnings;
    private boolean warned;

    public Ledger(Wire wire, Consumer<String> warnings) {
        this.warnings = warnings;
        this.wire = wire;
    }

    /** Losses, oldest first. {@code mirror} null for all */
    public void entries(String mirror, Predicate<String> topics, Consumer<ListedEntry> each) {
        read(false, mirror, topics, (json, state) -> {
            ListedEntry entry = new ListedEntry(json);
            entry.setState(state);
            each.accept(entry);
        });
    }

    /** Receipts of stops, oldest first. {@code mirror} null for all */
    public void receipts(String mirror, Predicate<String> topics, Consumer<Receipt> each) {
        receiptsAsJson(mirror, topics, json -> each.accept(LedgerJson.receipt(json)));
    }

    /** As {@link #receipts}, with the members that this release does not know. */
    public void receiptsAsJson(String mirror, Predicate<String> topics, Consumer<Map<String, Object>> each) {
        read(true, mirror, topics, (json, state) -> each.accept(json));
    }

    /** Acknowledges exactly these results of {@link #entries}, updates them, and returns how many have changed. */
    public int acknowledge(List<ListedEntry> entries) {
        Map<Uuid, ListedEntry> byId = new HashMap<>();
        Map<String, List<Uuid>> byMirror = new TreeMap<>();
        for (ListedEntry entry : entries) {
            Uuid id = entry.id()
                    .orElseThrow(() -> new Refused("The broker at " + wire.address()
                            + " does not support acknowledgements. Upgrade all nodes first."));
            if (!entry.isAcknowledged()) {
                byId.put(id, entry);
                byMirror.computeIfAbsent(entry.value().mirror(), mirror -> new ArrayList<>())
                        .add(id);
            }
        }
        List<LedgerEntryState> changed = new ArrayList<>();
        byMirror.forEach((mirror, ids) -> {
            for (int from = 0; from < ids.size(); from += ENTRIES_MAX) {
                var request = new AcknowledgeMirrorLedgerRequest(
                        mirror, ids.subList(from, Math.min(ids.size(), from + ENTRIES_MAX)));
                var response = wire.mirrors(
                        PrivateApi.ACKNOWLEDGE_MIRROR_LEDGER, request, AcknowledgeMirrorLedgerResponse.class);
                wire.check(
                        response.errorCode(),
                        response.errorMessage(),
                        "The acknowledgement failed after " + changed.size() + " entries");
                changed.addAll(response.acknowledged());
            }
        });
        changed.forEach(state -> byId.get(state.id()).setState(state));
        return changed.size();
    }

    /** @param each gets null for the state if the broker sends none */
    private void read(
            boolean receipts,
            String mirror,
            Predicate<String> topics,
            BiConsumer<Map<String, Object>, LedgerEntryState> each) {
        long from = 0;
        while (from >= 0) {
            ReadMirrorLedgerResponse answer = wire.mirrors(
                    PrivateApi.READ_MIRROR_LEDGER,
                    new ReadMirrorLedgerRequest(receipts, mirror, List.of(), from),
                    ReadMirrorLedgerResponse.class);
            wire.check(answer.errorCode(), answer.errorMessage(), "Cannot read the ledger");
            if (answer.mayBeStale() && !warned) {
                warned = true;
                warnings.accept(
                        "Warning: the node cannot reach the metadata quorum, so later receipts and ledger entries may be missing. Repeat the command on another node.");
            }
            for (int i = 0; i < answer.texts().size(); i++) {
                Map<String, Object> record = parse(answer.texts().get(i));
                if (topics.test(String.valueOf(record.get("topic")))) {
                    each.accept(
                            record, i < answer.states().size() ? answer.states().get(i) : null);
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
