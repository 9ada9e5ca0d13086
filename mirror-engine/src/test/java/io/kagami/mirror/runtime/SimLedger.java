package io.kagami.mirror.runtime;

import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.Receipt;
import io.kagami.mirror.ports.LossLedger;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/** A ledger that survives crashes; now and then a write fails, or nobody hears that it did not. */
final class SimLedger implements LossLedger {
    final Map<List<?>, LedgerEntry> entries = new LinkedHashMap<>();
    final Map<List<?>, Receipt> receipts = new LinkedHashMap<>();
    /** Of writes that fail. */
    double trouble = 0.01;

    int takenBack;

    private final Sim sim;

    SimLedger(Sim sim) {
        this.sim = sim;
    }

    @Override
    public CompletionStage<LedgerEntry> add(LedgerEntry entry) {
        return put(entries, identity(entry), entry);
    }

    @Override
    public CompletionStage<Void> takeBack(LedgerEntry entry, long nowMs) {
        entries.remove(identity(entry));
        takenBack++;
        return CompletableFuture.completedFuture(null);
    }

    private static List<?> identity(LedgerEntry entry) {
        return List.of(entry.topicId(), entry.partition(), entry.kind(), entry.firstOffset(), entry.mark());
    }

    @Override
    public CompletionStage<Receipt> add(Receipt receipt) {
        return put(receipts, List.of(receipt.topicId(), receipt.stopId()), receipt);
    }

    @Override
    public Map<LedgerEntry.Kind, Long> count(String mirror) {
        return entries.values().stream()
                .filter(entry -> entry.mirror().equals(mirror))
                .collect(Collectors.groupingBy(LedgerEntry::kind, TreeMap::new, Collectors.counting()));
    }

    private <T> CompletionStage<T> put(Map<List<?>, T> kept, List<?> identity, T value) {
        CompletableFuture<T> future = new CompletableFuture<>();
        sim.after(sim.latency(10), () -> {
            if (sim.chance(trouble)) {
                future.completeExceptionally(new IllegalStateException("not written"));
                return;
            }
            T first = kept.computeIfAbsent(identity, i -> value);
            if (sim.chance(trouble)) {
                future.completeExceptionally(new IllegalStateException("outcome unknown"));
            } else {
                future.complete(first);
            }
        });
        return future;
    }
}
