package io.kagami.mirror.core;

import io.kagami.protocol.status.Notice;
import java.util.Optional;

/**
 * The value of topics.prefix, which translates between the source's topic names and the destination's. Internal names are the same on both sides.
 *
 * @param text empty if the topics keep their names
 */
public record TopicPrefix(String text) {
    public static final TopicPrefix NONE = new TopicPrefix("");

    private static final String INTERNAL = "__";
    private static final int LENGTH_MAX = 100;

    public boolean isEmpty() {
        return text.isEmpty();
    }

    /** The rest of a sentence that begins with the config key; empty if the prefix is valid. */
    public Optional<String> problem() {
        if (!text.matches("[\\w.-]{0," + LENGTH_MAX + "}")) {
            return Optional.of("must have at most " + LENGTH_MAX
                    + " of the characters of a topic name (a-z, A-Z, 0-9, '.', '_' and '-'), as in eu.");
        }
        return text.equals("_") || text.startsWith(INTERNAL)
                ? Optional.of("must not be _ or begin with __, which marks internal topics; choose one such as eu.")
                : Optional.empty();
    }

    public String toLocal(String sourceName) {
        return sourceName.startsWith(INTERNAL) ? sourceName : text + sourceName;
    }

    /** Empty if no source topic can have this name on the destination. */
    public Optional<String> toSource(String localName) {
        if (isEmpty() || localName.startsWith(INTERNAL)) {
            return Optional.of(localName);
        }
        return localName.length() > text.length()
                        && localName.startsWith(text)
                        && !localName.startsWith(INTERNAL, text.length())
                ? Optional.of(localName.substring(text.length()))
                : Optional.empty();
    }

    /** A mirror with a prefix refuses an undo, so its notices must not offer one. */
    public Notice adapt(Notice notice) {
        return isEmpty() ? notice : notice.withoutUndo();
    }

    /** Removes the prefix if the name has it. */
    public String strip(String localName) {
        return toSource(localName).orElse(localName);
    }
}
