package io.kagami.mirror.core;

/**
 * Whether writes to a mirror topic go to its source. A stop leaves the value as it is, and the next start resets it.
 *
 * @param namespace of the producers' aliases on the source; -1 until forwarding is first turned on
 * @param index of the metadata record that set the stage
 */
public record Forwarding(Stage stage, int namespace, long index) {
    public static final Forwarding NONE = new Forwarding(Stage.OFF, -1, 0);

    public enum Stage {
        OFF,
        OPEN,
        /** A drain is proving the end offsets, so writes wait. */
        CLOSED
    }
}
