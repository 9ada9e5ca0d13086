package io.kagami.broker.mirror.ports;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.security.Authorizer;
import io.kagami.broker.metadata.core.ConfigRecord.TopicConfigChanged;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.broker.metadata.core.TopicRecord.TopicDeleted;
import io.kagami.broker.mirror.ports.AclHistory.Mirror;
import io.kagami.broker.mirror.ports.AclHistory.Source;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import io.kagami.protocol.acl.AclResource;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which ACLs of a mirror that has failed over stay, while another one runs. */
class AclOwnershipTest {
    private static final Acl ORDERS = allow("orders", PatternType.LITERAL);
    private static final Acl ORDERS_PREFIX = allow("ord", PatternType.PREFIXED);
    private static final Acl PAYMENTS = allow("payments", PatternType.LITERAL);
    private static final Acl ALL_TOPICS = allow("*", PatternType.LITERAL);
    private static final Authorizer.Client EVE = new Authorizer.Client("User:eve", "10.0.0.1");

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
    void anotherSourceRevokesWhatNamesItsTopicsAndTheRestDoesNotOpenThem(boolean deleted) {
        failOver(deleted);
        Mirror second = new Mirror("second", source("other"), "");

        history.start(second, "payments");

        assertThat(stored()).containsExactlyInAnyOrder(ORDERS, ORDERS_PREFIX, ALL_TOPICS);
        assertThat(history.compare(second).extraAllows()).isEmpty();
        assertThat(List.of("orders", "payments")).filteredOn(this::mayRead).containsExactly("orders");
    }

    @Test
    void anAclThatAClientHasCreatedTooStays() {
        failOver(true);
        history.apply(new AclsChanged(AclOwners.MANUAL, List.of(ALL_TOPICS), List.of()));
        first.source().acls().clear();

        history.start(new Mirror("second", first.source(), ""), "payments");

        assertThat(stored()).contains(ALL_TOPICS);
    }

    private boolean mayRead(String topic) {
        return history.allows(EVE, AclOperation.READ, AclResource.TOPIC, topic);
    }

    @Test
    void aSyncedAllowOpensTheTopicsOfAnotherSourceOnlyIfThatOrAClientHasItToo() {
        history.start(first, "orders");
        assertThat(mayRead("__consumer_offsets")).isTrue();
        Mirror second = new Mirror("second", source("other"), "");
        history.start(second, "ordinals");
        history.start(new Mirror("wave", first.source(), "*"), "stock");
        List<String> topics = List.of("orders", "stock", "local", "ordinals", "__consumer_offsets");

        assertThat(topics).filteredOn(this::mayRead).containsExactly("orders", "stock", "local");
        assertThat(history.compare(first).otherTopics()).isEmpty();

        second.source().acls().add(ORDERS_PREFIX);
        history.sync(second);
        assertThat(topics).filteredOn(this::mayRead).containsExactly("orders", "stock", "local", "ordinals");

        history.apply(new AclsChanged(AclOwners.MANUAL, List.of(ALL_TOPICS), List.of()));
        assertThat(topics).allMatch(this::mayRead);
    }

    @Test
    void theAllowsOfADeletedMirrorStillOpenTheTopicsOfItsSource() {
        failOver(true);
        history.start(new Mirror("wave", first.source(), "*"), "stock");

        assertThat(mayRead("stock")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void neitherAFailoverNorTheDeletionOfItsMirrorOpensATopicToAnotherSource(boolean deleted) {
        Mirror second = new Mirror("second", source("other"), "");
        history.start(second, "ordinals");
        history.stop(second, "ordinals");
        if (deleted) {
            history.delete(second);
        }
        history.start(first, "orders");
        Uuid id = history.state().topics().get("ordinals").id();
        history.apply(new TopicConfigChanged(id, Map.of("retention.ms", "5")));
        List<String> topics = List.of("orders", "ordinals", "__consumer_offsets");

        assertThat(topics).filteredOn(this::mayRead).containsExactly("orders");
        assertThat(history.compare(first).otherTopics()).isEmpty();

        history.apply(new TopicDeleted(id));
        assertThat(topics).allMatch(this::mayRead);
    }

    @Test
    void theTopicsOfADeletedMirrorKeepEveryAllowOfTheirSource() {
        history.start(first, "stock");
        history.start(new Mirror("wave", first.source(), ""), "payments");
        history.delete(first);

        assertThat(List.of("stock", "__consumer_offsets")).allMatch(this::mayRead);
    }

    @Test
    void theTopicsOfADeletedMirrorKeepAnAllowThatAnotherSourceHasToo() {
        history.start(first, "stock");
        history.start(new Mirror("second", source("other", ALL_TOPICS), ""), "ordinals");
        history.delete(first);

        assertThat(mayRead("stock")).isTrue();
    }

    @Test
    void aTopicThatAnotherMirrorTakesOverLosesItsFormerSource() {
        history.start(first, "stock");
        history.delete(first);
        Mirror second = new Mirror("second", source("other"), "");
        history.start(second, "stock");
        assertThat(mayRead("stock")).isFalse();

        history.delete(second);
        assertThat(mayRead("stock")).isFalse();
    }

    @Test
    void oneSourceCannotDeleteOrReconfigureTheGroupsOfAnother() {
        Acl groups = new Acl(
                AclResource.GROUP,
                "*",
                PatternType.LITERAL,
                "User:eve",
                "*",
                AclOperation.ALL,
                AclPermissionType.ALLOW);
        List<AclOperation> powers = List.of(AclOperation.DELETE, AclOperation.ALTER_CONFIGS);
        Predicate<AclOperation> allowed = operation -> history.allows(EVE, operation, AclResource.GROUP, "billing");
        first.source().acls().add(groups);
        history.start(first, "orders");
        assertThat(powers).allMatch(allowed);

        history.start(new Mirror("second", source("other"), ""), "ordinals");
        assertThat(powers).noneMatch(allowed);
        assertThat(List.of(AclOperation.READ, AclOperation.DESCRIBE)).allMatch(allowed);
    }

    @ParameterizedTest
    @EnumSource(names = {"GROUP", "TRANSACTIONAL_ID"})
    void anIdBelongsToTheSourcesThatNameItMostClosely(AclResource type) {
        BiFunction<String, String, Acl> allow = (user, name) -> new Acl(
                type,
                name,
                name.endsWith("-") ? PatternType.PREFIXED : PatternType.LITERAL,
                "User:" + user,
                "*",
                AclOperation.ALL,
                AclPermissionType.ALLOW);
        Predicate<String> allowed = name -> history.allows(EVE, AclOperation.DESCRIBE, type, name);
        List<String> ids = List.of("billing", "pay-in", "pay-eu-in", "pay-eu-out", "audit", "other");
        first.source()
                .acls()
                .addAll(List.of(allow.apply("eve", "*"), allow.apply("eve", "pay-eu-"), allow.apply("amy", "audit")));
        history.start(first, "orders");
        assertThat(ids).allMatch(allowed);

        Mirror second = new Mirror("second", source("other"), "");
        Stream.of("billing", "pay-", "pay-eu-out", "audit", "*")
                .forEach(name -> second.source().acls().add(allow.apply("bob", name)));
        history.start(second, "ordinals");
        assertThat(ids).filteredOn(allowed).containsExactly("pay-eu-in", "audit", "other");
        second.source().acls().remove(allow.apply("bob", "pay-"));
        history.sync(second);
        history.delete(second);
        assertThat(ids).filteredOn(allowed.negate()).containsExactly("billing", "pay-eu-out");

        history.apply(new AclsChanged(AclOwners.MANUAL, List.of(allow.apply("eve", "*")), List.of()));
        assertThat(ids).allMatch(allowed);
    }

    @Test
    void theAdministratorOfOneSourceHasNoPowerOverTheTopicsOfAnother() {
        Acl admin = new Acl(
                AclResource.CLUSTER,
                AclResource.CLUSTER_NAME,
                PatternType.LITERAL,
                "User:eve",
                "*",
                AclOperation.ALL,
                AclPermissionType.ALLOW);
        List<AclOperation> harmless = List.of(
                AclOperation.CREATE,
                AclOperation.DESCRIBE,
                AclOperation.DESCRIBE_CONFIGS,
                AclOperation.IDEMPOTENT_WRITE);
        List<AclOperation> powers = List.of(
                AclOperation.ALTER, AclOperation.ALTER_CONFIGS, AclOperation.CLUSTER_ACTION, AclOperation.DELETE);
        Predicate<AclOperation> allowed =
                operation -> history.allows(EVE, operation, AclResource.CLUSTER, AclResource.CLUSTER_NAME);
        first.source().acls().add(admin);
        history.start(first, "orders");
        history.apply(new MirrorCreated("target", Map.of("bootstrap.servers", "target:9092")));
        assertThat(powers).allMatch(allowed);

        Mirror second = new Mirror("second", source("other"), "");
        history.start(second, "ordinals");
        assertThat(powers).noneMatch(allowed);
        assertThat(harmless).allMatch(allowed);

        second.source().acls().add(admin);
        history.sync(second);
        assertThat(powers).allMatch(allowed);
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
