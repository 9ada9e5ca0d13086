package io.kagami.mirror.sync;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.acl.AccessComparison;
import io.kagami.mirror.core.acl.AccessComparison.Resource;
import io.kagami.mirror.core.acl.SourceAcls;
import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.Acl;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Describes how the destination's authorizer decides otherwise than the source's.
 *
 * @param differences the sync has not achieved what the source does
 * @param warnings the destination allows more, which an operator may have intended, or which the source may allow too
 */
public record AccessReport(List<String> differences, List<String> warnings) {
    static final AccessReport NONE = new AccessReport(List.of(), List.of());

    private static final String NO_AUTHORIZER =
            ", but the destination has no authorizer, so every client has full access to it; set authorizer.class.name";

    /** The source refuses to list its ACLs, or has some. */
    static AccessReport withoutAuthorizer(boolean listed) {
        return new AccessReport(
                List.of((listed ? "the source has ACLs" : "the source enforces ACLs") + NO_AUTHORIZER), List.of());
    }

    static AccessReport withoutAuthorizer(SourceAcls source) {
        return source.acls().isEmpty()
                ? new AccessReport(List.of(), List.of("the source has an authorizer" + NO_AUTHORIZER))
                : withoutAuthorizer(true);
    }

    public static AccessReport of(SourceAcls source, List<Acl> stale, AccessComparison found) {
        List<String> differences = new ArrayList<>();
        if (source.unknown() > 0) {
            differences.add("ACLs skipped for an unknown resource type, pattern type, operation or permission: "
                    + source.unknown());
        }
        add(
                differences,
                "the source denies what the destination allows, because these DENYs are not synced; select them with acls.include and acls.exclude: ",
                found.missingDenies(),
                Acl::toString);
        add(
                differences,
                "everyone may use these resources, because none of their ACLs is synced and allow.everyone.if.no.acl.found is true: ",
                found.unprotected(),
                Resource::toString);
        add(
                differences,
                "the source denies principals that are in the destination's super.users: ",
                found.deniedSuperUsers(),
                Acl::toString);
        add(
                differences,
                "ACLs deleted on the source are kept, because of the ACL filters, or a topic that is writable or no longer on the source: ",
                Stream.concat(found.revokedAllows().stream(), stale.stream())
                        .distinct()
                        .toList(),
                Acl::toString);

        List<String> warnings = new ArrayList<>();
        add(
                warnings,
                "only the destination has these ALLOWs, and they grant more than the source's ACLs: ",
                found.extraAllows(),
                Acl::toString);
        add(
                warnings,
                "synced ALLOWs also open topics that are not from this source; leave them out with acls.exclude: ",
                found.otherTopics().entrySet(),
                each -> each.getKey() + " (opens " + each.getValue() + ")");
        add(
                warnings,
                "these ALLOWs are skipped, because the source does not match CIDR ranges: ",
                source.ignored(),
                Acl::toString);
        add(
                warnings,
                "resources without ACLs are open to everyone; check that the source also sets allow.everyone.if.no.acl.found: ",
                found.withoutAcls(),
                Resource::toString);
        add(
                warnings,
                "no ACL restricts the destination's super.users; check that they are also the source's: ",
                found.superUsers(),
                Printable::of);
        return new AccessReport(differences, warnings);
    }

    private static <T> void add(List<String> texts, String heading, Collection<T> items, Function<T, String> name) {
        if (!items.isEmpty()) {
            texts.add(heading + Texts.named(items, name));
        }
    }
}
