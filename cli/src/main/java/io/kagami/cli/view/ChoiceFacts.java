package io.kagami.cli.view;

import io.kagami.protocol.Printable;
import io.kagami.protocol.status.StoredFailover;
import java.util.LinkedHashMap;
import java.util.Map;

/** The failover that a mirror's configs store, as a fact of an {@link Answer} and in JSON. It is null if they store none. */
public final class ChoiceFacts {
    private ChoiceFacts() {}

    public static void add(Answer answer, StoredFailover stored) {
        if (stored != null) {
            answer.fact("Stored choice", Printable.text(stored.text()));
        }
    }

    /** Adds the key {@code failover}. */
    public static void put(Map<String, Object> json, StoredFailover stored) {
        if (stored != null) {
            Map<String, Object> map = new LinkedHashMap<>();
            map.put("mode", stored.mode());
            map.put("offsetGap", stored.offsetGap());
            json.put("failover", map);
        }
    }
}
