package io.kagami.cli.view;

import io.kagami.protocol.Printable;
import io.kagami.protocol.status.StoredFailover;

/** The failover that a mirror's configs store, as a fact of an {@link Answer} and in JSON. It is null if they store none. */
public final class ChoiceFacts {
    private ChoiceFacts() {}

    public static void add(Answer answer, StoredFailover stored) {
        if (stored != null) {
            answer.fact("Stored choice", Printable.text(stored.text()));
        }
    }
}
