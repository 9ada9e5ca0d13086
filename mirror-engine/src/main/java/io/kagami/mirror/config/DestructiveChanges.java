package io.kagami.mirror.config;

import io.kagami.mirror.core.configs.RetentionRules;
import java.util.ArrayList;
import java.util.List;

/** Finds the changes of a mirror's configuration that can delete records of its topics without a further command. */
public final class DestructiveChanges {
    private DestructiveChanges() {}

    /** Each sentence begins with the key at fault. */
    public static List<String> between(MirrorConfig before, MirrorConfig after) {
        List<String> found = new ArrayList<>();
        if (!before.syncs().destructiveConfigs() && after.syncs().destructiveConfigs()) {
            found.add(MirrorKey.CONFIG_DESTRUCTIVE.key()
                    + " would become apply, which releases held changes of retention and may delete records");
        }
        if (before.haltOnRetentionGap() && !after.haltOnRetentionGap()) {
            found.add(MirrorKey.RETENTION_GAP.key()
                    + " would become continue, which deletes the records before a retention gap");
        }
        List<String> synced = RetentionRules.CLEANING_KEYS.stream()
                .filter(key -> before.propertiesExclude().includes(key)
                        && !after.propertiesExclude().includes(key))
                .sorted()
                .toList();
        if (!synced.isEmpty()) {
            found.add(MirrorKey.PROPERTIES_EXCLUDE.key() + " would no longer match " + String.join(", ", synced)
                    + ", so the source's retention or compaction may delete records");
        }
        return found;
    }
}
