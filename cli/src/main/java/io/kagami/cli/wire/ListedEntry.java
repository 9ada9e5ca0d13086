package io.kagami.cli.wire;

import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.LedgerEntryState;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerJson;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.status.KeptId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/** A ledger entry as a broker lists it, with its acknowledgement. */
public final class ListedEntry {
    private Map<String, Object> json;
    private LedgerEntry value;
    private LedgerEntryState state;

    public ListedEntry(Map<String, Object> json) {
        this.json = json;
        this.value = LedgerJson.entry(json);
    }

    /** Its kind is null for an incident of the cluster, and for the kinds of later releases. */
    public LedgerEntry value() {
        return value;
    }

    public String kind() {
        return String.valueOf(json.get("kind"));
    }

    /** Replaces the entry's file with the range that it has become. */
    public void setKept(KeptId id) {
        json = new LinkedHashMap<>(json);
        json.put(
                "salvaged",
                JsonText.read(JsonText.write(Salvaged.of(id, value.salvaged().bytes()))));
        value = LedgerJson.entry(json);
    }

    public void setState(LedgerEntryState current) {
        state = current;
    }

    /** Empty if the broker does not support acknowledgements. */
    Optional<Uuid> id() {
        return Optional.ofNullable(state).map(LedgerEntryState::id);
    }

    /** -1 unless it is acknowledged. */
    public long acknowledgedAtMs() {
        return state == null ? -1 : state.acknowledgedAtMs();
    }

    public boolean isAcknowledged() {
        return acknowledgedAtMs() >= 0;
    }

    /** All stored members, also those that this release does not know, and the acknowledgement. */
    public Map<String, Object> json() {
        Map<String, Object> all = new LinkedHashMap<>(json);
        id().ifPresent(id -> all.put("id", id.toString()));
        if (isAcknowledged()) {
            all.put("acknowledgedAtMs", acknowledgedAtMs());
        }
        return all;
    }
}
