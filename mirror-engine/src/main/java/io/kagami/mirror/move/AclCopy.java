package io.kagami.mirror.move;

import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclFilter;
import io.kagami.protocol.acl.AclIndex;
import io.kagami.protocol.acl.AclMessages;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.acl.ResourceIds;
import io.kagami.protocol.acl.TopicAccess;
import io.kagami.protocol.client.admin.Batches;
import io.kagami.protocol.client.admin.MetadataCalls;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.admin.SecurityCalls;
import io.kagami.protocol.client.blocking.Acls;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.security.ClientName;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Compares the ACLs and SCRAM users of both clusters, and creates the missing ACLs on the target. */
record AclCopy(Side source, Side target) {
    private static final int ACLS_AT_ONCE = 1_000;

    /** What a move does about the source's ACLs. */
    enum Mode {
        COPY,
        /** It refuses topics that would be more open on the target. */
        GUARD,
        /** It only reports the differences. */
        COMPARE;

        /** @param addsTopics whether the plan has a topic that the move does not have yet */
        static Mode of(boolean copies, boolean waived, boolean addsTopics) {
            if (copies) {
                return COPY;
            }
            return addsTopics && !waived ? GUARD : COMPARE;
        }
    }

    /** The source's ACLs for these topics that the target lacks. Empty unless they are to be copied. */
    List<Acl> plan(Collection<String> topics, Mode mode, Consumer<Finding> refusals, Consumer<Finding> warnings) {
        Result<AclMessages.Listing> from = withResourceIds(list(source));
        Result<AclMessages.Listing> to = list(target);
        Optional<Finding> leak = mode == Mode.GUARD ? leak(from, to, topics) : Optional.empty();
        if (leak.isPresent()) {
            refusals.accept(leak.get());
            return List.of();
        }
        boolean copies = mode == Mode.COPY;
        if (from.ok() || from.error() == Errors.SECURITY_DISABLED) {
            unusable(from, to, topics).ifPresent(warnings);
        }
        if (from.error() == Errors.SECURITY_DISABLED) {
            return List.of();
        }
        Consumer<Finding> problems = copies ? refusals : warnings;
        if (!from.ok()) {
            problems.accept(Code.SOURCE_DENIES.of(
                    null,
                    "the source's ACLs cannot be listed"
                            + (from.error() == Errors.CLUSTER_AUTHORIZATION_FAILED
                                    ? ", which needs DESCRIBE on its cluster"
                                    : ": " + Printable.text(from.reason()))));
            return List.of();
        }
        Set<Acl> missing = relevant(from.value().acls(), topics);
        if (missing.isEmpty()) {
            return List.of();
        } else if (to.error() == Errors.SECURITY_DISABLED) {
            problems.accept(Code.ACLS_MISSING.of(
                    null,
                    "the source has ACLs, but the target has no authorizer, so every client has full access there"));
            return List.of();
        } else if (!to.ok()) {
            problems.accept(Code.TARGET_DENIES.of(
                    null, "the target's ACLs cannot be listed, which needs DESCRIBE on its cluster"));
            return List.of();
        }
        missing.removeAll(to.value().acls());
        List<Acl> ofGroups =
                missing.stream().filter(acl -> !Acl.isUser(acl.principal())).toList();
        if (copies && !ofGroups.isEmpty()) {
            refusals.accept(Code.ACLS_MISSING.of(
                    null,
                    "Apache Kafka does not know the members of a group or role, so these ACLs would have no effect: "
                            + Printable.list(ofGroups, Acl::toString, 10)
                            + ". Create the ACLs on the target yourself, and leave out --acls"));
        }
        if (!missing.isEmpty() && !copies) {
            warnings.accept(Code.ACLS_MISSING.of(
                    null,
                    "the target lacks " + missing.size() + " of the source's ACLs, such as "
                            + missing.iterator().next() + ". To create them, add --acls"));
            return List.of();
        } else if (!missing.isEmpty() && !mayAlterCluster()) {
            refusals.accept(
                    Code.TARGET_DENIES.of(
                            null,
                            "the target denies ALTER on the cluster, which --acls needs. Allow that to the move's principal there"));
        }
        return List.copyOf(missing);
    }

    boolean leaks(Collection<String> topics) {
        return leak(withResourceIds(list(source)), list(target), topics).isPresent();
    }

    /** Present if a client that the source keeps from these topics could use them on the target. */
    static Optional<Finding> leak(
            Result<AclMessages.Listing> from, Result<AclMessages.Listing> to, Collection<String> topics) {
        Set<Acl> relevant = from.ok() ? relevant(from.value().acls(), topics) : Set.of();
        String waiver = "or add --no-acls if the topics may be more open there";
        if (to.error() == Errors.SECURITY_DISABLED
                && (!relevant.isEmpty() || from.error() == Errors.CLUSTER_AUTHORIZATION_FAILED)) {
            return Optional.of(Code.ACLS_MISSING.of(
                    null,
                    "the source enforces ACLs, but the target has no authorizer, so every client would have full access. "
                            + "Give the target an authorizer and add --acls, " + waiver));
        }
        Collection<Acl> onTarget = to.ok() ? to.value().acls() : List.of();
        List<Acl> denies = relevant.stream()
                .filter(acl -> acl.type() == AclResource.TOPIC && !onTarget.contains(acl))
                .filter(acl -> onTarget.stream().anyMatch(acl::restricts))
                .toList();
        return denies.isEmpty()
                ? Optional.empty()
                : Optional.of(Code.ACLS_MISSING.of(
                        null,
                        "the target allows what the source denies, because it lacks "
                                + Printable.list(denies, Acl::toString, 10)
                                + ". Add --acls to create the source's ACLs, "
                                + waiver));
    }

    /**
     * The ACLs that cover the topics, and what their principals have on groups and transactional IDs. Rights on the cluster administer the source, so
     * only that to write idempotently moves.
     */
    static Set<Acl> relevant(Collection<Acl> all, Collection<String> topics) {
        Set<Acl> relevant = all.stream()
                .filter(acl ->
                        acl.type() == AclResource.TOPIC && topics.stream().anyMatch(acl::covers))
                .collect(Collectors.toCollection(TreeSet::new));
        Set<String> principals = relevant.stream().map(Acl::principal).collect(Collectors.toSet());
        all.stream()
                .filter(acl -> acl.type() == AclResource.GROUP
                        || acl.type() == AclResource.TRANSACTIONAL_ID
                        || (acl.type() == AclResource.CLUSTER && acl.operation() == AclOperation.IDEMPOTENT_WRITE))
                .filter(acl -> principals.contains(acl.principal())
                        || principals.contains(Acl.ANY_USER)
                        || acl.principal().equals(Acl.ANY_USER))
                .forEach(relevant::add);
        return relevant;
    }

    /** A managed source may grant its rights without ACLs, and then there is nothing to copy. */
    private Optional<Finding> unusable(
            Result<AclMessages.Listing> from, Result<AclMessages.Listing> to, Collection<String> topics) {
        if (!to.ok()) {
            return Optional.empty();
        }
        TopicAccess access = new TopicAccess(
                Stream.of(from, to)
                        .filter(Result::ok)
                        .map(listing ->
                                new AclIndex(AclResource.TOPIC, listing.value().acls()))
                        .toList(),
                this::isOwnLogin);
        List<String> bare = topics.stream()
                .filter(topic -> !access.allows(topic, AclOperation.READ) && !access.allows(topic, AclOperation.WRITE))
                .toList();
        return bare.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        Code.ACLS_MISSING.of(
                                null,
                                "the target has an authorizer, but neither cluster has an ACL that lets an application read or write "
                                        + Printable.list(bare, Printable::of, 10)
                                        + ". IAM policies and role bindings do not move, so create the applications' ACLs on the target"));
    }

    /** Applications without a login share their principal with the move. */
    private boolean isOwnLogin(String principal) {
        return Stream.of(source, target)
                .flatMap(side -> side.wire().client().name().stream())
                .anyMatch(name ->
                        !name.equals(ClientName.ANONYMOUS) && name.matches(principal.replaceFirst("^User:", "")));
    }

    private static Result<AclMessages.Listing> list(Side side) {
        return side.supports(ApiKeys.DESCRIBE_ACLS)
                ? side.wire().call(side.anyBroker(), SecurityCalls.describeAcls(AclFilter.ANY_TYPE))
                : Result.failed(Errors.SECURITY_DISABLED.exception());
    }

    private Result<AclMessages.Listing> withResourceIds(Result<AclMessages.Listing> plain) {
        if (!plain.ok() || !ResourceIds.mayApplyTo(plain.value())) {
            return plain;
        }
        Result<AclMessages.Listing> filtered = source.wire()
                .call(source.anyBroker(), SecurityCalls.describeAcls(AclFilter.ANY_TYPE, ResourceIds.FILTER));
        return SecurityCalls.withResourceIds(plain.value(), filtered);
    }

    /** Whether the cluster lists all its groups. */
    static boolean mayDescribeCluster(Side side) {
        return list(side).error() != Errors.CLUSTER_AUTHORIZATION_FAILED;
    }

    private boolean mayAlterCluster() {
        return (target.wire().call(target.anyBroker(), MetadataCalls.clusterOperations())
                        & (1 << AclOperation.ALTER.code()))
                != 0;
    }

    /** Kafka neither returns nor accepts stored credentials, so they cannot move. */
    Optional<Finding> missingUsers() {
        if (!source.supports(ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS)) {
            return Optional.empty();
        }
        Result<Map<String, List<String>>> from = source.wire().call(source.anyBroker(), SecurityCalls.scramUsers());
        if (from.ok() && from.value().isEmpty()) {
            return Optional.empty();
        }
        Result<Map<String, List<String>>> to = target.wire().call(target.anyBroker(), SecurityCalls.scramUsers());
        if (!from.ok() || !to.ok()) {
            return Optional.of(Code.USERS_MISSING.of(
                    null, "the SCRAM users were not compared, which needs DESCRIBE on both clusters"));
        }
        List<String> missing = from.value().keySet().stream()
                .filter(user -> !to.value()
                        .getOrDefault(user, List.of())
                        .containsAll(from.value().get(user)))
                .sorted()
                .toList();
        return missing.isEmpty()
                ? Optional.empty()
                : Optional.of(Code.USERS_MISSING.of(
                        null,
                        "the target lacks the SCRAM users " + Printable.list(missing, Printable::of, 50)
                                + ". Passwords cannot be copied, so create them there"));
    }

    /**
     * Those of the pending ACLs that may exist now.
     *
     * @param copying the topics that nobody else may write to yet
     * @param isOwn whether a principal may be that of the move, which a DENY must not stop
     */
    static List<Acl> due(
            Set<Acl> pending, Collection<String> copying, Collection<String> finished, Predicate<String> isOwn) {
        Predicate<Acl> concernsCopy =
                acl -> acl.type() == AclResource.TOPIC ? copying.stream().anyMatch(acl::covers) : !copying.isEmpty();
        List<Acl> heldDenies = pending.stream()
                .filter(acl -> acl.denies() && isOwn.test(acl.principal()) && concernsCopy.test(acl))
                .toList();
        Set<Acl> due = new TreeSet<>();
        for (Acl acl : pending) {
            boolean held = heldDenies.contains(acl)
                    || heldDenies.stream().anyMatch(deny -> deny.restricts(acl))
                    || (!acl.denies() && acl.isTopicWrite() && concernsCopy.test(acl));
            if (acl.type() != AclResource.TOPIC) {
                // The first applications need their groups and transactional IDs.
                if (!finished.isEmpty() || !(held || (!acl.denies() && acl.isTransactionalWrite()))) {
                    due.add(acl);
                }
            } else if (held) {
                finished.stream().filter(acl::covers).map(acl::narrowedTo).forEach(due::add);
            } else {
                due.add(acl);
            }
        }
        return List.copyOf(due);
    }

    /** Creates the ACLs that are due, and returns when every broker has them. */
    void create(Set<Acl> pending, Collection<String> copying, Collection<String> finished) {
        Optional<ClientName> own = target.wire().client().name();
        List<Acl> due = due(
                pending,
                copying,
                finished,
                principal -> principal.equals(Acl.ANY_USER)
                        || own.map(name -> name.matches(principal.replaceFirst("^User:", "")))
                                .orElse(true));
        for (boolean denies : List.of(true, false)) {
            List<Acl> acls = due.stream().filter(acl -> acl.denies() == denies).toList();
            Batches.split(acls, ACLS_AT_ONCE).forEach(slice -> new Acls(target.wire()).create(slice));
            if (!acls.isEmpty() && !Pauses.until(30_000, () -> isEverywhere(acls))) {
                throw new Refused("Not all brokers of the target have the new ACLs yet. Run the same command again.");
            }
        }
        due.forEach(pending::remove);
    }

    private boolean isEverywhere(List<Acl> acls) {
        Wire wire = target.wire();
        return target.metadata(List.of()).nodes().keySet().stream()
                .allMatch(broker -> wire.value(
                                wire.call(broker, SecurityCalls.describeAcls(AclFilter.ANY_TYPE)),
                                "Cannot list the ACLs")
                        .acls()
                        .containsAll(acls));
    }
}
