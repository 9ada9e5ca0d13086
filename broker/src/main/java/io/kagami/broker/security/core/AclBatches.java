package io.kagami.broker.security.core;

import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.protocol.acl.Acl;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Splits an ACL change into metadata records of bounded size. DENYs are added first and removed last,
 * so no prefix of the records grants access that neither the old nor the new ACLs grant.
 */
public final class AclBatches {
    /** At three bytes per character, a record stays below the 4 MiB of a metadata log entry. */
    private static final int CHARACTERS_MAX = 1 << 20;

    private static final int ENTRY_OVERHEAD = 16;

    private AclBatches() {}

    private record Step(Acl acl, boolean adds) {}

    public static List<AclsChanged> split(AclsChanged change) {
        Comparator<Acl> allowsFirst = Comparator.comparing(Acl::denies);
        List<Step> steps = Stream.concat(
                        change.added().stream()
                                .distinct()
                                .sorted(allowsFirst.reversed())
                                .map(acl -> new Step(acl, true)),
                        change.removed().stream().distinct().sorted(allowsFirst).map(acl -> new Step(acl, false)))
                .toList();
        List<AclsChanged> records = new ArrayList<>();
        int characters = CHARACTERS_MAX;
        for (Step step : steps) {
            if (characters >= CHARACTERS_MAX) {
                records.add(new AclsChanged(change.owner(), new ArrayList<>(), new ArrayList<>()));
                characters = 0;
            }
            AclsChanged last = records.get(records.size() - 1);
            Acl acl = step.acl();
            (step.adds() ? last.added() : last.removed()).add(acl);
            characters += ENTRY_OVERHEAD
                    + acl.name().length()
                    + acl.principal().length()
                    + acl.host().length();
        }
        return records;
    }
}
