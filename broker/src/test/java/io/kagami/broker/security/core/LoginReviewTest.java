package io.kagami.broker.security.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.acls.SourceLogins;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.security.Certificates.Validity;
import io.kagami.protocol.security.ClientName;
import io.kagami.protocol.security.LoginMethod;
import io.kagami.protocol.security.LoginPlugins;
import io.kagami.protocol.security.LoginReport.State;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LoginReviewTest {
    private static final String SCRAM = "SCRAM-SHA-512";
    private static final String RULES = "ssl.principal.mapping.rules=RULE:^CN=([^,]*),O=(.*)$/$1@$2/";
    private static final String MUTUAL = "ssl.client.auth=required";

    private Set<String> grantees = Set.of("User:app", "User:mirror");
    private Set<String> destinationGrantees = grantees;
    private Map<String, List<String>> users = Map.of("app", List.of(SCRAM), "mirror", List.of(SCRAM));
    private List<LoginMethod> methods = listener(1, "SASL_SSL");
    private LoginMethod ownMethod = methods.get(0);
    private ClientName ownName = new ClientName("mirror", false);
    private List<Notice> unread = List.of();
    private List<LoginOffer> offers = offers(Set.of("app"), methods);
    private List<Integer> silent = List.of();
    private Map<String, Long> importAges = Map.of("app", 1_000L);
    private Map<String, String> otherClusters = Map.of();
    private List<String> excluded = List.of();
    private Set<String> deleted = Set.of();

    private SourceLogins.Denied denied;

    private static List<LoginMethod> listener(int node, String protocol, String... settings) {
        Map<String, String> configs = new HashMap<>(Map.of(
                "listeners",
                "APPS://h:1,CONTROLLER://h:2",
                "controller.listener.names",
                "CONTROLLER",
                "listener.security.protocol.map",
                "APPS:" + protocol + ",CONTROLLER:PLAINTEXT",
                "sasl.enabled.mechanisms",
                SCRAM));
        Stream.of(settings)
                .map(each -> each.split("=", 2))
                .forEach(pair -> configs.put("listener.name.apps." + pair[0], pair[1]));
        return LoginMethod.of(node, configs);
    }

    private static List<LoginOffer> offers(Set<String> users, List<LoginMethod> methods) {
        return methods.stream()
                .map(method -> new LoginOffer(method, users, Validity.VALID))
                .toList();
    }

    private LoginReview review() {
        return new LoginReview(
                new SourceLogins(
                        grantees,
                        true,
                        destinationGrantees,
                        Map.of(),
                        Set.of("User:admin"),
                        users,
                        methods,
                        ownMethod,
                        ownName,
                        unread,
                        false,
                        List.of(),
                        denied),
                new LoginReview.Destination(
                        offers, silent, importAges, Set.of(), Set.of(), otherClusters, deleted::contains),
                TopicSelector.of(excluded, List.of()));
    }

    private void assertLogin(State state, StatusCode cause) {
        assertThat(review().report().logins()).singleElement().satisfies(login -> {
            assertThat(login.state()).isEqualTo(state);
            assertThat(
                            login.cause() == null
                                    ? null
                                    : StatusCode.valueOf(login.cause().code()))
                    .isEqualTo(cause);
        });
    }

    @Test
    void aDenyForAnUnknownUserIsAnErrorIfThatMayNotBeItsLogin() {
        String error = "ERROR " + StatusCode.DENY_WITHOUT_LOGIN;
        denied = new SourceLogins.Denied(Set.of("User:mistyped"), Set.of());
        assertThat(findings()).contains(error);

        denied = new SourceLogins.Denied(Set.of(), Set.of("User:gone"));
        assertThat(findings()).doesNotContain(error);
        methods = List.of();
        assertThat(findings()).contains(error);
        excluded = List.of("gone");
        assertThat(findings()).doesNotContain(error);
    }

    private List<String> findings() {
        return review().findings().stream()
                .map(finding -> finding.severity() + " " + finding.notice().code())
                .toList();
    }

    @Test
    void onlyARecentImportProvesAPassword() {
        assertLogin(State.PROVEN, null);
        assertThat(findings()).isEmpty();
        importAges = Map.of("app", LoginReview.IMPORT_AGE_MAX_MS + 1);
        assertLogin(State.UNPROVEN, StatusCode.LOGIN_UNPROVEN);
        importAges = Map.of();
        assertLogin(State.UNPROVEN, StatusCode.LOGIN_UNPROVEN);
    }

    @Test
    void aPasswordFromAnotherClusterLocksOut() {
        importAges = Map.of();
        otherClusters = Map.of("app", "staging");
        assertLogin(State.LOCKED_OUT, StatusCode.CREDENTIALS_OF_OTHER_CLUSTER);
        users = null;
        assertLogin(State.LOCKED_OUT, StatusCode.CREDENTIALS_OF_OTHER_CLUSTER);
        users = Map.of("app", List.of(SCRAM));
        grantees = Set.of();
        assertThat(findings()).containsExactly("WARNING CREDENTIALS_OF_OTHER_CLUSTER");
    }

    @Test
    void aMissingUserIsLockedOutUnlessItIsExcluded() {
        offers = offers(Set.of(), methods);
        assertLogin(State.LOCKED_OUT, StatusCode.MISSING_CREDENTIALS);
        for (String pattern : List.of("app", "User:a.*", ".*")) {
            excluded = List.of(pattern);
            assertThat(review().report().logins()).isEmpty();
            assertThat(findings()).isEmpty();
        }
    }

    @Test
    void withoutASourceAuthorizerEveryUserIsAnApplicationAndNeedsRights() {
        grantees = Set.of(Acl.ANY_USER);
        assertLogin(State.PROVEN, null);
        destinationGrantees = Set.of();
        assertLogin(State.LOCKED_OUT, StatusCode.LOGIN_WITHOUT_RIGHTS);
    }

    @Test
    void aMissingUserWithoutAclsIsAWarning() {
        grantees = Set.of();
        offers = offers(Set.of(), methods);
        assertThat(findings()).containsExactly("WARNING MISSING_CREDENTIALS");
    }

    @Test
    void aListenerNeedsTheMechanismAndTheProtocol() {
        for (List<LoginOffer> unfit : List.of(
                offers(null, listener(1, "SASL_SSL", "sasl.enabled.mechanisms=OAUTHBEARER")),
                offers(Set.of("app"), listener(1, "SASL_PLAINTEXT")))) {
            offers = unfit;
            assertLogin(State.LOCKED_OUT, StatusCode.LOGIN_NOT_OFFERED);
            assertThat(findings()).containsExactly("ERROR LOGIN_NOT_OFFERED");
        }
    }

    @Test
    void anInvalidLeafLocksOutWithItsOwnCause() {
        offers = List.of(new LoginOffer(ownMethod, Set.of("app"), Validity.INVALID));
        assertLogin(State.LOCKED_OUT, StatusCode.LOGIN_CERTIFICATE_INVALID);
        assertThat(findings()).containsExactly("ERROR LOGIN_CERTIFICATE_INVALID");
        methods = listener(1, "SASL_SSL", "sasl.enabled.mechanisms=" + SCRAM + ",PLAIN");
        assertThat(review().findings())
                .extracting(finding -> finding.notice().values().get("methods"))
                .containsExactly(methods.get(1).text());
    }

    @Test
    void aDoubtfulCertificateOnOneBrokerNeitherProvesNorLocksOut() {
        offers =
                List.of(offers.get(0), new LoginOffer(listener(2, "SASL_SSL").get(0), Set.of("app"), Validity.UNKNOWN));
        assertLogin(State.UNPROVEN, StatusCode.LOGIN_UNPROVEN);
        assertThat(findings()).isEmpty();
    }

    @Test
    void everyBrokerMustOfferTheLogin() {
        silent = List.of(2);
        assertLogin(State.UNPROVEN, StatusCode.LOGIN_UNPROVEN);
        silent = List.of();
        offers = List.of(offers.get(0), offers(null, listener(2, "SSL")).get(0));
        assertLogin(State.LOCKED_OUT, StatusCode.LOGIN_NOT_OFFERED);
        assertThat(review().report().findings().get(0).notice().values())
                .containsEntry("nodes", "2")
                .containsEntry("principals", "User:app");
    }

    @Test
    void oneOfTwoMechanismsProvesNothing() {
        users = Map.of("app", List.of(SCRAM, "SCRAM-SHA-256"));
        methods = null;
        assertLogin(State.UNPROVEN, StatusCode.LOGIN_UNPROVEN);
    }

    @Test
    void aUserThatBothClustersHaveDeletedIsNotTakenForALockedOutPlainUser() {
        methods = listener(1, "SASL_SSL", "sasl.enabled.mechanisms=" + SCRAM + ",PLAIN");
        offers = offers(Set.of(), methods);
        deleted = Set.of("app");
        assertLogin(State.LOCKED_OUT, StatusCode.MISSING_CREDENTIALS);
        users = Map.of();
        assertLogin(State.UNPROVEN, StatusCode.LOGIN_IMPOSSIBLE);
        deleted = Set.of();
        assertLogin(State.LOCKED_OUT, StatusCode.LOGIN_IMPOSSIBLE);
    }

    @Test
    void aDeletedUserIsNamedButIsNoApplication() {
        users = Map.of();
        assertThat(review().report().logins()).isEmpty();
        assertThat(findings()).containsExactly("WARNING EXTRA_CREDENTIALS");
        offers = offers(Set.of(), methods);
        methods = null;
        assertLogin(State.UNPROVEN, StatusCode.LOGIN_IMPOSSIBLE);
    }

    @Test
    void aPrincipalWithoutACredentialIsLockedOutUnlessAHandlerMayKnowIt() {
        users = Map.of();
        methods = listener(1, "SASL_SSL", "sasl.enabled.mechanisms=PLAIN");
        offers = offers(Set.of("other"), methods);
        assertLogin(State.LOCKED_OUT, StatusCode.LOGIN_IMPOSSIBLE);
        offers = offers(
                null,
                listener(1, "SASL_SSL", "sasl.enabled.mechanisms=PLAIN", "plain." + LoginPlugins.HANDLER + "=x.Ldap"));
        assertLogin(State.UNPROVEN, StatusCode.LOGIN_UNPROVEN);
    }

    @Test
    void anImportProvesNothingIfEitherClusterHasAHandler() {
        List<LoginMethod> handled = listener(1, "SASL_SSL", "scram-sha-512." + LoginPlugins.HANDLER + "=x.Vault");
        methods = handled;
        assertLogin(State.UNPROVEN, StatusCode.LOGIN_UNPROVEN);
        methods = List.of(ownMethod);
        offers = offers(null, handled);
        assertLogin(State.UNPROVEN, StatusCode.LOGIN_UNPROVEN);
    }

    @Test
    void aMappedNameNeedsMappingRules() {
        users = Map.of();
        ownName = new ClientName("CN=mirror,O=corp", true);
        methods = listener(1, "SSL", MUTUAL, RULES);
        offers = offers(null, listener(1, "SSL", MUTUAL));
        assertLogin(State.LOCKED_OUT, StatusCode.LOGIN_IMPOSSIBLE);
        assertThat(findings()).containsExactly("WARNING LOGIN_SETTING_DIFFERS");
        grantees = Set.of("User:app", "User:mirror@corp");
        offers = offers(null, methods);
        assertLogin(State.UNPROVEN, StatusCode.LOGIN_UNPROVEN);
        assertThat(findings()).isEmpty();
    }

    @Test
    void onlyABuilderOnBothClustersExplainsAPrincipalWithoutACredential() {
        String plain = "sasl.enabled.mechanisms=PLAIN";
        List<LoginMethod> built = listener(1, "SASL_SSL", plain, LoginPlugins.BUILDER + "=x.Teams");
        users = Map.of();
        methods = listener(1, "SASL_SSL", plain);
        offers = offers(Set.of("other"), built);
        assertLogin(State.LOCKED_OUT, StatusCode.LOGIN_IMPOSSIBLE);
        methods = built;
        assertLogin(State.UNPROVEN, StatusCode.LOGIN_UNPROVEN);
    }

    @Test
    void syncedAclsNameThePrincipalsWithoutAPassword() {
        hideSource();
        grantees = destinationGrantees;
        offers = offers(Set.of(), List.of(ownMethod));
        assertLogin(State.LOCKED_OUT, StatusCode.LOGIN_IMPOSSIBLE);
        offers = List.of(
                offers.get(0),
                offers(null, listener(1, "SASL_SSL", "sasl.enabled.mechanisms=OAUTHBEARER"))
                        .get(0));
        assertLogin(State.UNPROVEN, StatusCode.LOGIN_WITHOUT_PASSWORD);
    }

    private void hideSource() {
        grantees = null;
        users = null;
        methods = null;
        unread = List.of(StatusCode.LOGINS_UNKNOWN.of("what", "the source", "reason", "denied"));
    }

    @Test
    void anUnreadSourceNeitherProvesNorLocksOut() {
        hideSource();
        assertLogin(State.UNPROVEN, StatusCode.LOGIN_UNPROVEN);
        offers = offers(Set.of(), List.of(ownMethod));
        assertLogin(State.UNPROVEN, StatusCode.LOGIN_IMPOSSIBLE);
        assertThat(review().report().complete()).isFalse();
        assertThat(findings()).containsExactly("WARNING LOGINS_UNKNOWN");
    }

    @Test
    void anUnsecuredPairIsSilentEvenInAnOutage() {
        hideSource();
        destinationGrantees = Set.of(Acl.ANY_USER);
        ownMethod = LoginMethod.ofClient("h:1", Map.of());
        offers = offers(null, listener(1, "PLAINTEXT"));
        assertThat(review().report().logins()).isEmpty();
        assertThat(review().report().complete()).isTrue();
        assertThat(findings()).isEmpty();
    }
}
