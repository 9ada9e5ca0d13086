package io.kagami.mirror.copy.align;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Asynchronous work whose responses are discarded once it is no longer current. */
interface Cancellable {
    BooleanSupplier current();

    default <T> Consumer<T> ifCurrent(Consumer<T> next) {
        return ifCurrent(current(), next);
    }

    static <T> Consumer<T> ifCurrent(BooleanSupplier current, Consumer<T> next) {
        return value -> {
            if (current.getAsBoolean()) {
                next.accept(value);
            }
        };
    }
}
