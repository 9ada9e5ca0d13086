package io.kagami.broker.monitoring.status;

/** Builds HTML from constant templates. Every value is escaped, so no name or error text can become markup. */
final class Html {
    /** Bounds the page, whatever a source puts into an error message. */
    static final int TEXT_MAX = 4_000;

    private final StringBuilder out = new StringBuilder();

    /** Appends the template, with each {@code {}} replaced by the next value. A placeholder in a tag must be inside double quotes. */
    void add(String template, Object... values) {
        int from = 0;
        for (Object value : values) {
            int at = template.indexOf("{}", from);
            out.append(template, from, at);
            escape(String.valueOf(value));
            from = at + 2;
        }
        out.append(template, from, template.length());
    }

    /** Appends markup that holds no text from outside, such as a resource or a list of coordinates. */
    void addTrusted(String markup) {
        out.append(markup);
    }

    private void escape(String text) {
        text.codePoints().limit(TEXT_MAX).forEach(c -> {
            switch (c) {
                case '&' -> out.append("&amp;");
                case '<' -> out.append("&lt;");
                case '>' -> out.append("&gt;");
                case '"' -> out.append("&quot;");
                case '\'' -> out.append("&#39;");
                case '\n', '\r', '\t' -> out.append(' ');
                // Format characters, such as a right-to-left override, would reorder the text around them.
                default ->
                    out.appendCodePoint(
                            Character.isISOControl(c) || Character.getType(c) == Character.FORMAT ? 0xFFFD : c);
            }
        });
        if (text.codePointCount(0, text.length()) > TEXT_MAX) {
            out.append('…');
        }
    }

    @Override
    public String toString() {
        return out.toString();
    }
}
