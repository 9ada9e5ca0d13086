package io.kagami.mirror.sync.acls;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static io.kagami.mirror.Ports.port;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.mirror.sync.acls.SourceProtection.Use;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SourceProtectionTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private boolean hasAuthorizer;
    private SourceProtection protection;

    @BeforeEach
    void create() {
        fixture.cluster.put(
                "acls",
                any -> port(
                        LocalAcls.class,
                        Map.of(
                                "hasAuthorizer",
                                none -> hasAuthorizer,
                                "requiresLogins",
                                none -> false,
                                "remedy",
                                arguments -> "")));
        protection = new SourceProtection(fixture.mirror, fixture.source);
    }

    private void respond(Errors error) {
        fixture.client.on(MetadataRequestData.class, request -> new MetadataResponseData().setClusterId("source"));
        fixture.client.on(
                DescribeAclsRequestData.class, request -> new DescribeAclsResponseData().setErrorCode(error.code()));
    }

    private Errors admit(Use use) {
        return fixture.error(fixture.run(use == Use.WRITE ? protection.admitWrites() : protection.admit(use), 3_000));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # the source's response, an authorizer here, acls.exclude, error of a read, error of a write
        SECURITY_DISABLED,            false, '', NONE,              NONE
        CLUSTER_AUTHORIZATION_FAILED, false, '', POLICY_VIOLATION,  POLICY_VIOLATION
        CLUSTER_AUTHORIZATION_FAILED, true,  '', NONE,              NONE
        CLUSTER_AUTHORIZATION_FAILED, false, *,  NONE,              POLICY_VIOLATION
        UNKNOWN_SERVER_ERROR,         false, '', NETWORK_EXCEPTION, NETWORK_EXCEPTION
        """)
    void aClusterWithoutAnAuthorizerMustKnowThatTheSourceIsOpen(
            Errors response, boolean authorizer, String exclude, Errors read, Errors write) {
        respond(response);
        hasAuthorizer = authorizer;
        fixture.configure("acls.exclude", exclude);
        assertThat(admit(Use.READ)).isEqualTo(read);
        assertThat(admit(Use.WRITE)).isEqualTo(write);
    }

    @Test
    void eachCommandAsksAgainAndASilenceLeavesTheLastResponse() {
        respond(Errors.SECURITY_DISABLED);
        assertThat(admit(Use.READ)).isEqualTo(Errors.NONE);
        respond(Errors.CLUSTER_AUTHORIZATION_FAILED);
        assertThat(admit(Use.READ)).isEqualTo(Errors.POLICY_VIOLATION);
        fixture.client.responding = new CompletableFuture<>();
        assertThat(admit(Use.READ)).isEqualTo(Errors.POLICY_VIOLATION);
        create();
        assertThat(admit(Use.READ)).isEqualTo(Errors.NETWORK_EXCEPTION);
    }

    @ParameterizedTest
    @CsvSource({"CLUSTER_AUTHORIZATION_FAILED, false", "UNKNOWN_SERVER_ERROR, false", "NONE, true"})
    void theRefusalOfAPushNamesTheTarget(Errors response, boolean silent) {
        respond(response);
        if (silent) {
            fixture.client.responding = new CompletableFuture<>();
        }
        assertThat(reason(protection.admitPush())).contains("target").doesNotContain("source");
        assertThat(reason(protection.admitWrites())).contains("source").doesNotContain("target");
    }

    private String reason(CompletableFuture<Void> admission) {
        return fixture.result(admission.handle((admitted, failure) -> Texts.reason(failure)), 3_000);
    }

    @Test
    void theWaiverDoesNotCoverAForwardedTopic() {
        fixture.configure("acls.exclude", "*");
        protection.onFailure(Errors.CLUSTER_AUTHORIZATION_FAILED.exception());
        assertThat(protection.exposure()).isEmpty();
        fixture.setRole(new TopicRole.Forwarded(MIRRORED, false));
        assertThat(protection.exposure()).isPresent();
    }
}
