package io.kagami.log.disk;

import java.nio.file.OpenOption;

/** Finds the JDK's option for direct I/O by reflection. From JDK 21, naming its class causes a compiler warning that cannot be suppressed. */
public final class DirectIo {
    /** Null until the first lookup. */
    private static volatile OpenOption direct;

    private DirectIo() {}

    /** @throws UnsupportedOperationException if the runtime lacks the module {@code jdk.unsupported} */
    public static OpenOption option() {
        if (direct == null) {
            direct = lookUp();
        }
        return direct;
    }

    private static OpenOption lookUp() {
        try {
            return (OpenOption) Class.forName("com.sun.nio.file.ExtendedOpenOption")
                    .getField("DIRECT")
                    .get(null);
        } catch (ReflectiveOperationException e) {
            throw new UnsupportedOperationException("This Java runtime has no direct I/O", e);
        }
    }
}
