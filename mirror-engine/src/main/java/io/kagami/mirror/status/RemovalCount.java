package io.kagami.mirror.status;

/**
 * How many committed records some configs would remove.
 *
 * @param exact false if the number is only an upper bound, because the logs are too large to read
 */
public record RemovalCount(long records, boolean exact) {
    public static final RemovalCount NONE = new RemovalCount(0, true);

    public RemovalCount plus(RemovalCount other) {
        return new RemovalCount(records + other.records, exact && other.exact);
    }
}
