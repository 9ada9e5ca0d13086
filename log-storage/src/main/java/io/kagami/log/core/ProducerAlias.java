package io.kagami.log.core;

/**
 * The id under which a forwarded producer writes to the source. It is above the ids that any broker allocates, so it cannot collide with a producer of the source.
 * The namespace separates clusters, and successive migrations of one topic.
 */
public final class ProducerAlias {
    public static final int NAMESPACES = 1 << 30;

    private ProducerAlias() {}

    public static boolean isAlias(long producerId) {
        return producerId >= ProducerTable.ID_MAX;
    }

    /** An alias from another forwarding cluster stays as it is, and so does the id -1. */
    public static long of(long producerId, int namespace) {
        return producerId < 0 || isAlias(producerId) ? producerId : producerId ^ mask(namespace);
    }

    public static long original(long alias, int namespace) {
        return alias ^ mask(namespace);
    }

    private static long mask(int namespace) {
        return ProducerTable.ID_MAX | ((long) namespace << Integer.SIZE);
    }
}
