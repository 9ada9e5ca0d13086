package io.kagami.protocol;

import io.netty.buffer.ByteBufUtil;

/** Helps to bound the memory of names that are repeated for each partition. A name may have 32,767 bytes. */
public final class LongNames {
    private static final int UNSHARED_CHARACTERS_MAX = 256;

    private LongNames() {}

    /** Returns one instance for all equal long names, so that keys which were decoded separately do not each keep a copy. Null stays null. */
    public static String share(String name) {
        return name == null || name.length() <= UNSHARED_CHARACTERS_MAX ? name : name.intern();
    }

    /** The size in UTF-8, or 0 for null. */
    public static int bytes(String name) {
        return name == null ? 0 : ByteBufUtil.utf8Bytes(name);
    }
}
