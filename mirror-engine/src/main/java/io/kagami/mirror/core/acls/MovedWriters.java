package io.kagami.mirror.core.acls;

import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The topics of a source whose writers use the destination: the forwarded, stopped and pushed ones, and those in a copy-back. Operators fence
 * those writers on the source, which must not stop them on the destination. Literal ACLs confine this exception to those topics.
 */
final class MovedWriters {
    private final DestinationAcls destination;
    private final NavigableSet<String> moved = new TreeSet<>();
    private final NavigableSet<String> all;

    /** The topics that were created on the destination. */
    private final NavigableSet<String> local = new TreeSet<>();

    /** Those that an ALLOW names as writers of a moved topic. */
    private final Set<String> principals;

    MovedWriters(DestinationAcls destination, AclScope scope) {
        this.destination = destination;
        this.all = new TreeSet<>(destination.topics().keySet());
        all.addAll(scope.topics());
        destination.topics().forEach((name, topic) -> {
            boolean writable = !topic.mirrored() && !scope.topics().contains(name);
            if ((writable || topic.keepsWriters())
                    && topic.mirror() != null
                    && (topic.mirror().equals(scope.mirror())
                            || destination.isOfSource(topic.mirror(), scope.sourceClusterId()))) {
                moved.add(name);
            } else if (writable && topic.mirror() == null) {
                local.add(name);
            }
        });
        // A local topic that has kept a right stays moved when the other topics of its prefix return.
        destination.ownedBy(scope.mirror()).stream()
                .filter(acl -> acl.isTopicWrite() && !acl.denies() && !acl.isPrefixed())
                .map(Acl::name)
                .filter(local::contains)
                .forEach(moved::add);
        this.principals = destination.owners().keySet().stream()
                .filter(acl -> acl.isTopicWrite() && !acl.denies() && coversMoved(acl))
                .map(Acl::principal)
                .collect(Collectors.toSet());
    }

    /** Whether the ACL allows writes to one moved topic and nothing on another topic, or the transactions of such a writer. */
    boolean need(Acl acl) {
        return !acl.denies()
                && (isOfTransactions(acl) || (acl.isTopicWrite() && !acl.isPrefixed() && moved.contains(acl.name())));
    }

    private boolean isOfTransactions(Acl acl) {
        return acl.isTransactionalWrite() && principals.contains(acl.principal());
    }

    private boolean coversMoved(Acl acl) {
        return covered(moved, acl).findAny().isPresent();
    }

    /** A prefix stands for one application, which may have created topics since its move. */
    private Stream<String> writtenUnder(Acl acl) {
        return Stream.concat(
                covered(moved, acl), acl.isPrefixed() && coversMoved(acl) ? covered(local, acl) : Stream.empty());
    }

    /** What remains of an ACL that the source has deleted. */
    Stream<Acl> remainderOf(Acl revoked) {
        return revoked.isTopicWrite()
                        && !revoked.denies()
                        && (revoked.isPrefixed() || revoked.isWildcard())
                        && !destination.owners().get(revoked).contains(AclOwners.MANUAL)
                ? writtenUnder(revoked).map(revoked::narrowedTo)
                : Stream.empty();
    }

    /** Whether a new ACL would stop moved writers. A DENY that comes with an ALLOW for their topic is part of that grant instead. */
    boolean areFencedBy(Acl acl, List<Acl> arriving) {
        if (acl.denies() && isOfTransactions(acl)) {
            return arriving.stream().noneMatch(acl::restricts);
        }
        return acl.denies()
                && acl.isTopicWrite()
                && coversMoved(acl)
                && arriving.stream()
                        .filter(acl::restricts)
                        .noneMatch(allow -> covered(moved, acl).anyMatch(allow::covers));
    }

    /** The fence for each other topic that it covers. A topic that has got it keeps it when it moves. */
    Stream<Acl> substitutesFor(Acl fence) {
        if (!fence.isTopicWrite()) {
            return Stream.empty();
        }
        Set<String> spared = writtenUnder(fence).collect(Collectors.toSet());
        return covered(all, fence)
                .map(fence::narrowedTo)
                .filter(acl ->
                        !spared.contains(acl.name()) || destination.owners().containsKey(acl));
    }

    private static Stream<String> covered(NavigableSet<String> topics, Acl acl) {
        return topics.tailSet(acl.isWildcard() ? "" : acl.name()).stream().takeWhile(acl::covers);
    }
}
