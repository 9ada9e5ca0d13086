package io.kagami.broker.mirror.ports;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.security.Authorizer;
import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.broker.mirror.ports.AclHistory.Mirror;
import io.kagami.broker.mirror.ports.AclHistory.Source;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import io.kagami.protocol.acl.AclResource;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which ACLs of a mirror that has failed over stay, while another one runs. */
class AclOwnershipTest {
    private static final Acl ORDERS = allow("orders", PatternType.LITERAL);
    private static final Acl ORDERS_PREFIX = allow("ord", PatternType.PREFIXED);
    private static final Acl PAYMENTS = allow("payments", PatternType.LITERAL);
    private static final Acl ALL_TOPICS = allow("*", PatternType.LITERAL);

    private final AclHistory history = new AclHistory(new Authorizer(Set.of(), false));
    private final Mirror first = new Mirror("first", source("one", ORDERS, ORDERS_PREFIX, PAYMENTS, ALL_TOPICS), "");

    private static Acl allow(String topic, PatternType pattern) {
        return new Acl(AclResource.TOPIC, topic, pattern, "User:eve", "*", AclOperation.READ, AclPermissionType.ALLOW);
    }

    private static Source source(String clusterId, Acl... acls) {
        return new Source(clusterId, new HashSet<>(List.of(acls)), Set.of(), false, true);
    }

    private List<Acl> stored() {
        return history.state().security().acls().stream().toList();
    }

    private void failOver(boolean deleted) {
        history.start(first, "orders");
        history.stop(first, "orders");
        if (deleted) {
            history.delete(first);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLaterWaveRevokesOnlyWhatCoversItsTopics(boolean deleted) {
        failOver(deleted);
        first.source().acls().clear();

        history.start(new Mirror("second", first.source(), ""), "payments");

        assertThat(stored()).containsExactlyInAnyOrder(ORDERS, ORDERS_PREFIX);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anotherSourceRevokesOnlyWhatNamesItsTopicsAndReportsTheRest(boolean deleted) {
        failOver(deleted);
        Mirror second = new Mirror("second", source("other"), "");

        history.start(second, "payments");

        assertThat(stored()).containsExactlyInAnyOrder(ORDERS, ORDERS_PREFIX, ALL_TOPICS);
        assertThat(history.compare(second).extraAllows()).containsExactly(ALL_TOPICS);
    }

    @Test
    void anAclThatAClientHasCreatedTooStays() {
        failOver(true);
        history.apply(new AclsChanged(AclOwners.MANUAL, List.of(ALL_TOPICS), List.of()));
        first.source().acls().clear();

        history.start(new Mirror("second", first.source(), ""), "payments");

        assertThat(stored()).contains(ALL_TOPICS);
    }

    @Test
    void aMirrorNamesItsAllowsThatOpenTheTopicsOfAnotherSource() {
        history.start(first, "orders");
        history.start(new Mirror("second", source("other"), ""), "ordinals");

        assertThat(history.compare(first).otherTopics())
                .isEqualTo(Map.of(ALL_TOPICS, "ordinals", ORDERS_PREFIX, "ordinals"));
    }

    @Test
    void aMirrorThatCannotSyncKeepsNoAllowForTheTopicsOfAnother() {
        history.start(first, "orders");
        Mirror second = new Mirror("second", first.source(), "");
        history.start(second, "payments");
        first.source().acls().clear();

        history.sync(second);

        assertThat(stored()).containsExactlyInAnyOrder(ORDERS, ORDERS_PREFIX);
    }

    @Test
    void aRevokedAllowThatTheFiltersKeepIsADifference() {
        failOver(true);
        first.source().acls().clear();
        Mirror second = new Mirror("second", first.source(), "TOPIC");

        history.start(second, "payments");

        assertThat(history.compare(second).revokedAllows()).containsExactlyInAnyOrder(PAYMENTS, ALL_TOPICS);
        assertThat(history.report(second).differences()).hasSize(1);
    }

    @Test
    void theAclsOfAnotherSourceDoNotApplyToATopicWithTheSameName() {
        Acl deny = new Acl(
                AclResource.TOPIC,
                "orders",
                PatternType.LITERAL,
                "User:eve",
                "*",
                AclOperation.ALL,
                AclPermissionType.DENY);
        Mirror second = new Mirror("second", source("other", ORDERS, deny, PAYMENTS), "");
        history.start(second, "payments");
        history.start(new Mirror("first", source("one"), ""), "orders");
        history.sync(second);
        assertThat(stored()).containsExactly(PAYMENTS);

        second.source().acls().add(ALL_TOPICS);
        history.sync(second);
        assertThat(stored()).containsExactlyInAnyOrder(PAYMENTS, ALL_TOPICS, deny);
    }
}
