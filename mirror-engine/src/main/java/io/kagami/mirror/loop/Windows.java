package io.kagami.mirror.loop;

import io.kagami.protocol.client.admin.Batches;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.ToIntFunction;

/** Runs asynchronous tasks with a bound on how many are in flight. Used on the mirror's loop only. */
public final class Windows {
    private Windows() {}

    /** Consecutive views of at most {@code size} items. */
    public static <T> List<List<T>> split(List<T> items, int size) {
        return split(items, size, Integer.MAX_VALUE, item -> 0);
    }

    /** Consecutive views of at most {@code size} items. A view also ends with the item that brings it to {@code bytesMax}. */
    public static <T> List<List<T>> split(List<T> items, int size, int bytesMax, ToIntFunction<T> bytesOf) {
        return Batches.split(items, size, bytesMax, bytesOf);
    }

    /** Starts the task for {@code size} items at once, and for the next ones when each has called its callback. */
    public static <T> void run(List<T> items, int size, BiConsumer<T, Runnable> task, Runnable done) {
        next(split(items, size).iterator(), task, done);
    }

    private static <T> void next(Iterator<List<T>> windows, BiConsumer<T, Runnable> task, Runnable done) {
        while (windows.hasNext()) {
            List<T> window = windows.next();
            // The extra count keeps tasks that complete immediately from recursing.
            int[] open = {window.size() + 1};
            window.forEach(item -> task.accept(item, () -> {
                if (--open[0] == 0) {
                    next(windows, task, done);
                }
            }));
            if (--open[0] > 0) {
                return;
            }
        }
        done.run();
    }
}
