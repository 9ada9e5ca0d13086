package io.kagami.broker.mirror.shard;

import io.kagami.broker.mirror.core.StoreRow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/** A log in memory, in one thread: tasks run when asked to; what was not forced may be lost. */
final class FakeLog implements RecordLog {
    final List<StoreRow> rows = new ArrayList<>();
    final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    int forced;
    int forces;
    int renewals;
    BooleanSupplier appendFails = () -> false;
    BooleanSupplier forceFails = () -> false;

    void runAll() {
        while (!tasks.isEmpty()) {
            tasks.poll().run();
        }
    }

    /** The process is gone: its tasks, and what was not on disk down to {@code kept} rows. */
    void crash(int kept) {
        tasks.clear();
        while (rows.size() > Math.max(kept, forced)) {
            rows.remove(rows.size() - 1);
        }
        renewals++;
        appendFails = () -> false;
        forceFails = () -> false;
    }

    @Override
    public String name() {
        return "fake-0";
    }

    @Override
    public Executor loop() {
        return tasks::add;
    }

    @Override
    public int renewals() {
        return renewals;
    }

    @Override
    public Scan scan() {
        int[] at = new int[1];
        return sink -> {
            for (int i = 0; i < 3 && at[0] < rows.size(); i++, at[0]++) {
                sink.row(at[0], rows.get(at[0]).key(), rows.get(at[0]).value());
            }
            return at[0] < rows.size();
        };
    }

    @Override
    public CompletionStage<Long> append(List<StoreRow> added) {
        CompletableFuture<Long> done = new CompletableFuture<>();
        tasks.add(() -> {
            if (appendFails.getAsBoolean()) {
                done.completeExceptionally(new IllegalStateException("no room"));
                return;
            }
            long base = rows.size();
            rows.addAll(added);
            done.complete(base);
        });
        return done;
    }

    @Override
    public CompletionStage<Void> force() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        tasks.add(() -> {
            forces++;
            if (forceFails.getAsBoolean()) {
                done.completeExceptionally(new IllegalStateException("the disk is gone"));
                return;
            }
            forced = rows.size();
            done.complete(null);
        });
        return done;
    }
}
