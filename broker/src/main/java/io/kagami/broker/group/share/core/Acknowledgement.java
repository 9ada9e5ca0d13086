package io.kagami.broker.group.share.core;

import io.kagami.mirror.core.offsets.ShareState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What a member says of the offsets from {@code first} to {@code last} inclusive. */
public record Acknowledgement(long first, long last, Type type) {
    /** The ordinals are Kafka's codes. */
    public enum Type {
        GAP,
        ACCEPT,
        RELEASE,
        REJECT,
        RENEW
    }

    /** An acknowledgement batch of either request: one type for all offsets, or one for each. */
    public record Batch(long first, long last, List<Byte> types) {}

    /** Joins equal neighbours. Empty if a batch is malformed or out of order. */
    public static Optional<List<Acknowledgement>> parse(List<Batch> batches, boolean mayRenew) {
        List<Type> known =
                List.of(Type.values()).subList(0, mayRenew ? Type.values().length : Type.values().length - 1);
        List<Acknowledgement> runs = new ArrayList<>();
        long previous = -1;
        for (Batch batch : batches) {
            List<Byte> types = batch.types();
            if (batch.first() > batch.last()
                    || batch.first() < previous
                    || types.isEmpty()
                    || (types.size() > 1 && batch.last() - batch.first() != types.size() - 1)) {
                return Optional.empty();
            }
            for (int from = 0, to = 0; from < types.size(); from = ++to) {
                byte code = types.get(from);
                if (code < 0 || code >= known.size() || runs.size() > ShareState.SPAN_MAX) {
                    return Optional.empty();
                }
                while (to + 1 < types.size() && types.get(to + 1) == code) {
                    to++;
                }
                runs.add(new Acknowledgement(
                        batch.first() + from, types.size() == 1 ? batch.last() : batch.first() + to, known.get(code)));
            }
            previous = batch.last();
        }
        return Optional.of(runs);
    }
}
