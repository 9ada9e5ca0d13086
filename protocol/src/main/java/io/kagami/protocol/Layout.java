package io.kagami.protocol;

import static java.lang.annotation.ElementType.RECORD_COMPONENT;
import static java.lang.annotation.RetentionPolicy.RUNTIME;

import java.lang.annotation.Retention;
import java.lang.annotation.Target;

/**
 * Declares how the components of a record appear in a private message. Without an annotation, a component is required in every version, in
 * the order of its declaration. An absent component has its default: empty for a list or map, false or 0 for a primitive, otherwise null.
 *
 * <p>A component is a boolean, short, int, long, String, Uuid, ByteBuffer, enum, record, list or {@code Map<String, String>}. A record must not
 * contain itself. An enum is sent by name and needs a constant {@code UNKNOWN}, which stands for the constants of later releases.
 */
public final class Layout {
    private Layout() {}

    /** A tagged field. It is omitted if it has its default, and a peer that does not know the tag skips it. Never reuse a number. */
    @Retention(RUNTIME)
    @Target(RECORD_COMPONENT)
    public @interface Tag {
        int value();
    }

    /** The first version that has the field. An older response omits it; an older request cannot be sent unless the field has its default. */
    @Retention(RUNTIME)
    @Target(RECORD_COMPONENT)
    public @interface Since {
        int value();
    }

    /** An untagged string or record that may be null. */
    @Retention(RUNTIME)
    @Target(RECORD_COMPONENT)
    public @interface Nullable {}

    /** A record that was released without a section of tagged fields. Its own tagged components are not sent. */
    @Retention(RUNTIME)
    @Target(RECORD_COMPONENT)
    public @interface Inline {}
}
