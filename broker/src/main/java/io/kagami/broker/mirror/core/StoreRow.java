package io.kagami.broker.mirror.core;

/** Key and value of a record; the value is null when the key is forgotten. */
public final class StoreRow {
    private final byte[] key;
    private final byte[] value;

    public StoreRow(byte[] key, byte[] value) {
        this.key = key;
        this.value = value;
    }

    public byte[] key() {
        return key;
    }

    public byte[] value() {
        return value;
    }
}
