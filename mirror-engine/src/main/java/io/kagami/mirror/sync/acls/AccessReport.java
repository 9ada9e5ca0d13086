package io.kagami.mirror.sync.acls;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.acls.SourceAcls;
import io.kagami.mirror.sync.acls.core.AccessComparison;
import io.kagami.mirror.sync.acls.core.AccessComparison.Resource;
import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Describes how the destination's authorizer decides otherwise than the source's.
 *
 * @param differences the sync has not achieved what the source does
 * @param warnings the destination allows more, which an operator may have intended, or which the source may allow too
 */
public record AccessReport(List<Notice> differences, List<Notice> warnings) {
    static final AccessReport NONE = new AccessReport(List.of(), List.of());

    public static AccessReport of(SourceAcls source, List<Acl> stale, List<Acl> withheld, AccessComparison found) {
        List<Notice> differences = new ArrayList<>();
        if (source.unknown() > 0) {
            differences.add(StatusCode.UNKNOWN_ACLS.of("count", source.unknown()));
        }
        add(differences, StatusCode.MISSING_DENIES, found.missingDenies(), Acl::toString);
        add(differences, StatusCode.UNPROTECTED_RESOURCES, found.unprotected(), Resource::toString);
        add(differences, StatusCode.DENIED_SUPER_USERS, found.deniedSuperUsers(), Acl::toString);
        Map<Boolean, List<Acl>> ineffective =
                found.ineffective().stream().collect(Collectors.partitioningBy(Acl::denies));
        add(differences, StatusCode.ACLS_WITHOUT_EFFECT, ineffective.get(true), Acl::toString);
        List<Acl> kept = Stream.concat(found.revokedAllows().stream(), stale.stream())
                .distinct()
                .toList();
        add(differences, StatusCode.STALE_ACLS, kept, Acl::toString);

        List<Notice> warnings = new ArrayList<>();
        add(warnings, StatusCode.ACLS_WITHOUT_EFFECT, ineffective.get(false), Acl::toString);
        add(warnings, StatusCode.FENCES_NOT_SYNCED, withheld, Acl::toString);
        add(warnings, StatusCode.EXTRA_ALLOWS, found.extraAllows(), Acl::toString);
        add(
                warnings,
                StatusCode.WIDE_ALLOWS,
                found.otherTopics().entrySet(),
                each -> each.getKey() + " (opens " + each.getValue() + ")");
        add(warnings, StatusCode.CIDR_ALLOWS, source.ignored(), Acl::toString);
        add(warnings, StatusCode.OPEN_RESOURCES, found.withoutAcls(), Resource::toString);
        add(warnings, StatusCode.SUPER_USERS, found.superUsers(), Printable::of);
        return new AccessReport(differences, warnings);
    }

    /** Adds a notice that lists the items, unless there are none. */
    static <T> void add(List<Notice> notices, StatusCode code, Collection<T> items, Function<T, String> name) {
        if (!items.isEmpty()) {
            notices.add(code.about(Texts.named(items, name)));
        }
    }
}
