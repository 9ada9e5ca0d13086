package io.kagami.protocol.records;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What the name of a salvage file says: the offsets [fromOffset, toOffset) were salvaged. The file has whole batches, which can exceed them.
 *
 * @param backup whether other salvage files have all of its records
 * @param recovery whether a recovery has saved it from a damaged log, so that batches can be missing between the others
 */
public record SalvageName(long fromOffset, long toOffset, boolean backup, boolean recovery) {
    public static final String BACKUP_SUFFIX = "-tailbackup";

    private static final Pattern NAME = Pattern.compile("[\\w-]{22}-(\\d{1,18})-(\\d{1,18})(" + BACKUP_SUFFIX
            + ")?(-recovery)?(?:-\\p{XDigit}{16}|-handover\\d+)?\\.batches");

    /** A name that no broker has given stands for all offsets. */
    public static SalvageName parse(String fileName) {
        Matcher name = NAME.matcher(fileName);
        return name.matches()
                ? new SalvageName(
                        Long.parseLong(name.group(1)),
                        Long.parseLong(name.group(2)),
                        name.group(3) != null,
                        name.group(4) != null)
                : new SalvageName(0, Long.MAX_VALUE, false, false);
    }
}
