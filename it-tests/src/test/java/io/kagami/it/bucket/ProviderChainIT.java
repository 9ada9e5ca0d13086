package io.kagami.it.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.CloudMock;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.LoopbackOnly;
import io.kagami.it.support.MockBucket;
import io.kagami.it.support.TestDirs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The distribution gets its keys from each provider of {@code bucket.credentials=chain}, and says why one has none. */
@FullTier
@ExtendWith(LoopbackOnly.class)
class ProviderChainIT {
    private static final String FUTURE = "2099-01-01T00:00:00Z";
    private static final String PAST = "2020-01-01T00:00:00Z";

    private final Map<String, String> environment = new HashMap<>();
    private CloudMock cloud;
    private Path home;

    @BeforeEach
    void start() throws IOException {
        cloud = new CloudMock();
        home = TestDirs.fresh("provider-chain").toAbsolutePath();
        environment.put("HOME", home.toString());
        environment.put("KAGAMI_JVM_OPTS", "-Duser.home=" + home);
        environment.put("AWS_PROFILE", "backup");
    }

    @AfterEach
    void stop() throws IOException {
        if (cloud != null) {
            cloud.close();
        }
    }

    @Test
    void aWebIdentityAssumesItsRoleOnce() throws IOException {
        Path token = home.resolve("token");
        environment.put("AWS_WEB_IDENTITY_TOKEN_FILE", token.toString());
        environment.put("AWS_ROLE_ARN", CloudMock.ROLE_ARN);
        assertThat(failure()).contains("AWS_WEB_IDENTITY_TOKEN_FILE");

        Files.writeString(token, CloudMock.SECRET + "-identity");
        assertSignedBy(CloudMock.ROLE_KEY);
        assertThat(cloud.stsCalls()).isEqualTo(1);

        cloud.refuseRoles("InvalidIdentityToken");
        assertThat(failure()).contains("STS", "InvalidIdentityToken");
        cloud.stopSts();
        assertThat(failure()).contains("STS", "NoHttpResponseException");
    }

    @Test
    void aProfileAssumesItsRole() throws IOException {
        profile("role_arn = " + CloudMock.ROLE_ARN, "source_profile = default");
        assertSignedBy(CloudMock.ROLE_KEY);

        cloud.refuseRoles("AccessDenied");
        assertThat(failure()).contains("STS", "AccessDenied");
    }

    @Test
    void anSsoProfileUsesAndRefreshesItsSession() throws Exception {
        profile(
                "sso_session = office",
                "sso_account_id = " + CloudMock.ACCOUNT,
                "sso_role_name = backup",
                "[sso-session office]",
                "sso_region = us-east-1",
                "sso_start_url = https://portal.example");
        assertThat(failure()).contains("aws sso login");

        ssoSession(CloudMock.SSO_TOKEN, FUTURE, "");
        assertSignedBy(CloudMock.SSO_KEY);

        ssoSession(CloudMock.SECRET + "-revoked", FUTURE, "");
        assertThat(failure()).contains("UnauthorizedException", "aws sso login");

        ssoSession(CloudMock.SECRET + "-expired", PAST, "");
        assertThat(failure()).contains("aws sso login");

        ssoSession(
                CloudMock.SECRET + "-expired",
                PAST,
                """
                , "refreshToken": "%s", "clientId": "client", "clientSecret": "%s", "registrationExpiresAt": "%s"
                """
                        .formatted(CloudMock.SECRET, CloudMock.SECRET, FUTURE));
        assertSignedBy(CloudMock.SSO_KEY);
    }

    @Test
    void aProfileOfAwsLoginUsesItsSession() throws Exception {
        String session = "arn:aws:iam::" + CloudMock.ACCOUNT + ":user/operator";
        profile("login_session = " + session, "region = us-east-1");
        environment.put("AWS_ENDPOINT_URL_SIGNIN", cloud.endpoint());
        assertThat(failure()).contains("aws login");

        String name =
                HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(session.getBytes(UTF_8)));
        Files.writeString(
                Files.createDirectories(home.resolve(".aws/login/cache")).resolve(name + ".json"),
                """
                {"accessToken": {"accessKeyId": "FROMLOGIN", "secretAccessKey": "%1$s", "sessionToken": "%1$s", "accountId": "%2$s", "expiresAt": "%3$s"},
                 "tokenType": "aws_sigv4", "clientId": "client", "refreshToken": "%1$s", "dpopKey": "%1$s"}
                """
                        .formatted(CloudMock.SECRET, CloudMock.ACCOUNT, FUTURE));
        assertSignedBy("FROMLOGIN");
    }

    @Test
    void aContainerGetsItsKeysUnlessVariablesHaveSome() {
        environment.put("AWS_CONTAINER_CREDENTIALS_FULL_URI", cloud.endpoint() + "/absent");
        assertThat(failure()).contains("container");

        environment.put("AWS_CONTAINER_CREDENTIALS_FULL_URI", cloud.endpoint() + CloudMock.CONTAINER_PATH);
        assertSignedBy(CloudMock.CONTAINER_KEY);

        environment.put("AWS_ACCESS_KEY_ID", "FROMVARIABLES");
        environment.put("AWS_SECRET_ACCESS_KEY", CloudMock.SECRET);
        assertSignedBy("FROMVARIABLES");
    }

    @Test
    void aBrokenProfileIsNotQuoted() throws IOException {
        profile("credential_process = echo " + CloudMock.SECRET);
        assertThat(failure()).contains("profile");

        profile(CloudMock.SECRET);
        assertThat(failure()).contains("profile");
    }

    private void profile(String... lines) throws IOException {
        Path file = Files.writeString(home.resolve("config"), "[profile backup]\n" + String.join("\n", lines) + "\n");
        environment.put("AWS_CONFIG_FILE", file.toString());
    }

    /** Writes what {@code aws sso login} caches. */
    private void ssoSession(String token, String expiry, String moreFields) throws Exception {
        String name =
                HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest("office".getBytes(UTF_8)));
        Files.writeString(
                Files.createDirectories(home.resolve(".aws/sso/cache")).resolve(name + ".json"),
                """
                {"region": "us-east-1", "startUrl": "https://portal.example", "accessToken": "%s", "expiresAt": "%s"%s}
                """
                        .formatted(token, expiry, moreFields));
    }

    private void assertSignedBy(String accessKeyId) {
        MockBucket bucket = cloud.newBucket("backups", MockBucket.Dialect.AMAZON);
        list().ok();
        assertThat(bucket.requests()).extracting(MockBucket.Request::signer).containsOnly(accessKeyId);
    }

    private String failure() {
        Cli.Result result = list();
        assertThat(result.exitCode()).isEqualTo(1);
        return result.err();
    }

    private Cli.Result list() {
        Cli.Result result = Cli.run(
                Checkout.distribution().resolve("bin/kagami").toString(),
                List.of(
                        "bucket",
                        "list",
                        "--url",
                        "s3://backups",
                        "--endpoint",
                        cloud.endpoint(),
                        "--credentials",
                        "chain"),
                environment,
                120);
        assertThat(result.out() + result.err()).doesNotContain(CloudMock.SECRET);
        return result;
    }
}
