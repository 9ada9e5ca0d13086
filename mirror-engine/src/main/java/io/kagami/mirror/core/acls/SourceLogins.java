package io.kagami.mirror.core.acls;

import io.kagami.mirror.core.PrincipalMap;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.protocol.Layout.Tag;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclDecision;
import io.kagami.protocol.acl.AclIndex;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.security.ClientName;
import io.kagami.protocol.security.LoginMethod;
import io.kagami.protocol.status.Notice;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a mirror's coordinator knows about the clients of some topics. A part that is unknown is null.
 *
 * @param grantees the principals with a right on the topics on the source, or else by the synced ACLs; {@code User:*} stands for all
 * @param authorizer false if the source is known to have none
 * @param destinationGrantees the same on the destination, without its super users
 * @param missingRights see {@code MissingRights}
 * @param superUsers those of the destination
 * @param users the mechanisms of each SCRAM user
 * @param methods those of one source broker
 * @param ownMethod the mirror's
 * @param ownName the mirror's
 * @param unread why parts are unknown or outdated
 * @param failedOver whether the topics no longer follow the source
 * @param unusableTopics the findings about topics that no application may use; null from an earlier release
 * @param denied null from an earlier release
 */
public record SourceLogins(
        Set<String> grantees,
        boolean authorizer,
        Set<String> destinationGrantees,
        Map<String, List<String>> missingRights,
        Set<String> superUsers,
        Map<String, List<String>> users,
        List<LoginMethod> methods,
        LoginMethod ownMethod,
        ClientName ownName,
        List<Notice> unread,
        boolean failedOver,
        @Tag(0) List<MirrorFinding> unusableTopics,
        @Tag(1) Denied denied) {
    /**
     * The users of DENYs, which protect nothing unless a client logs in under the same name.
     *
     * @param mapped those that have their names from the principal map
     * @param exceptions those that are denied a topic which all users may use
     */
    public record Denied(Set<String> mapped, Set<String> exceptions) {
        public static Denied of(Collection<Acl> acls, Collection<String> topics, PrincipalMap principals) {
            AclIndex index = new AclIndex(AclResource.TOPIC, acls);
            Stream<Acl> onOpenTopics = openTopics(index, topics, false).stream().flatMap(index::covering);
            return new Denied(
                    users(acls.stream().filter(acl -> principals.isNewName(acl.principal()))), users(onOpenTopics));
        }

        private static Set<String> users(Stream<Acl> acls) {
            return acls.filter(Acl::denies)
                    .map(Acl::principal)
                    .filter(principal -> Acl.isUser(principal) && !principal.equals(Acl.ANY_USER))
                    .collect(Collectors.toSet());
        }
    }

    /** The principals that may do something with one of the topics from some host. */
    public static Set<String> granteesOf(Collection<Acl> acls, Collection<String> topics, boolean allowIfNoAcl) {
        AclIndex index = new AclIndex(AclResource.TOPIC, acls);
        Set<String> possible = new HashSet<>(allowIfNoAcl ? Set.of(Acl.ANY_USER) : Set.of());
        acls.stream()
                .filter(acl -> acl.type() == AclResource.TOPIC && !acl.denies())
                .forEach(acl -> possible.add(acl.principal()));
        Set<String> found = new TreeSet<>();
        for (String topic : topics) {
            if (found.size() == possible.size()) {
                break;
            }
            if (allowIfNoAcl && !index.covers(topic)) {
                found.add(Acl.ANY_USER);
            }
            List<Acl> denies = index.covering(topic).filter(Acl::denies).toList();
            index.covering(topic)
                    .filter(acl -> !acl.denies() && !found.contains(acl.principal()) && takesEffect(acl, denies))
                    .forEach(acl -> found.add(acl.principal()));
        }
        return found;
    }

    /** The topics that every user may use in some way. */
    public static List<String> openTopics(Collection<Acl> acls, Collection<String> topics, boolean allowIfNoAcl) {
        return openTopics(new AclIndex(AclResource.TOPIC, acls), topics, allowIfNoAcl);
    }

    private static List<String> openTopics(AclIndex index, Collection<String> topics, boolean allowIfNoAcl) {
        return topics.stream()
                .filter(topic -> (allowIfNoAcl && !index.covers(topic))
                        || index.covering(topic)
                                .anyMatch(
                                        acl -> !acl.denies() && acl.principal().equals(Acl.ANY_USER)))
                .toList();
    }

    private static boolean takesEffect(Acl allow, List<Acl> denies) {
        Stream<Acl> applying = denies.stream()
                .filter(deny -> deny.principal().equals(allow.principal())
                        || deny.principal().equals(Acl.ANY_USER));
        return AclDecision.allowsMore(
                allow, List.of(), Stream.concat(Stream.of(allow), applying).toList());
    }

    /** Whether the principal is the mirror's own, or matches {@code logins.exclude}. */
    public static boolean isExempt(String principal, ClientName ownName, TopicSelector excluded) {
        String user = userOf(principal);
        return (ownName != null && ownName.matches(user))
                || excluded.includes(Printable.shorten(user))
                || excluded.includes(Printable.shorten(principal));
    }

    public static String userOf(String principal) {
        return principal.startsWith("User:") ? principal.substring("User:".length()) : principal;
    }
}
