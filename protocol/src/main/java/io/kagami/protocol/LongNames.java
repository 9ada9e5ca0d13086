package io.kagami.protocol;

import io.netty.buffer.ByteBufUtil;

/** Helps to bound the memory of names that clients choose. A name may have 32,767 bytes. */
public final class LongNames {
    /** Longer names count towards {@link #CHARACTERS_MAX}. */
    public static final int ORDINARY_CHARACTERS_MAX = 512;

    /** The limit on the long names of the groups that one mirror syncs. */
    public static final long CHARACTERS_MAX = 32 << 20;

    /** {@link #share} returns shorter names as they are. */
    public static final int UNSHARED_CHARACTERS_MAX = 256;

    private LongNames() {}

    /** Returns one instance for all equal long names, so that keys which were decoded separately do not each keep a copy. Null stays null. */
    public static String share(String name) {
        return name == null || name.length() <= UNSHARED_CHARACTERS_MAX ? name : name.intern();
    }

    /** What the name counts towards {@link #CHARACTERS_MAX}: its length, or 0 if it is null or of ordinary length. */
    public static long weight(String name) {
        return name == null || name.length() <= ORDINARY_CHARACTERS_MAX ? 0 : name.length();
    }

    /** The size in UTF-8, or 0 for null. */
    public static int bytes(String name) {
        return name == null ? 0 : ByteBufUtil.utf8Bytes(name);
    }
}
