package io.kagami.cli.mirrors.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.FakeCluster;
import io.kagami.cli.connection.ClientConfig;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.security.LoginMethod;
import io.kagami.protocol.security.LoginReport;
import io.kagami.protocol.security.LoginReport.Login;
import io.kagami.protocol.security.LoginReport.Renames;
import io.kagami.protocol.security.LoginReport.State;
import io.kagami.protocol.security.SecurityFault;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tries a file without a login on a source with one broker, and a destination with two. All are fakes. */
class ClientTrialTest {
    private static final String SOURCE = "127.0.0.1:10";
    private static final String FIRST = "127.0.0.1:1";
    private static final String SECOND = "127.0.0.1:2";
    private static final String PRINCIPAL = "User:ANONYMOUS";

    @TempDir
    Path directory;

    private final List<LoginMethod> methods = new ArrayList<>(List.of(method(1, "A", FIRST), method(2, "A", SECOND)));
    private final Set<String> contacted = new HashSet<>();

    /** By address, "refuses" or "down". */
    private final Map<String, String> faults = new HashMap<>();

    /** By whether it is the source. */
    private final Map<Boolean, String> topicRights = new HashMap<>(Map.of(true, "READ", false, "READ"));

    private String fileAddress = "127.0.0.1:99";
    private String sourceClusterId = "source";
    private String listener;
    private boolean groupDenied;
    private boolean transactionsDenied;
    private boolean sourceAllowsAll;
    private boolean failedOver;
    private List<Login> logins = List.of();
    private Renames renames = Renames.NONE;

    private static LoginMethod method(int node, String listener, String address) {
        return new LoginMethod(node, listener, address, "PLAINTEXT", LoginMethod.ANONYMOUS, Map.of());
    }

    private static int bits(String operations) {
        return Stream.of(operations.split(" "))
                .filter(name -> !name.isEmpty())
                .mapToInt(name -> 1 << AclOperation.valueOf(name).code())
                .sum();
    }

    private ClusterClient connect(ClientOptions options) {
        String address = options.bootstrapServers().getFirst();
        contacted.add(address);
        FakeCluster cluster = new FakeCluster();
        cluster.serve();
        cluster.kafka = request -> respond(request, address.equals(SOURCE));
        cluster.failure = switch (faults.getOrDefault(address, "none")) {
            case "refuses" -> new ConnectionClosed("the login has failed", new SecurityFault("wrong password"));
            case "down" -> new ConnectionClosed("connection refused", null);
            default -> null;
        };
        return cluster;
    }

    private ApiMessage respond(ApiMessage request, boolean source) {
        return switch (request) {
            case ListGroupsRequestData _ ->
                new ListGroupsResponseData().setGroups(List.of(new ListedGroup().setGroupId("g")));
            case DescribeGroupsRequestData describe ->
                new DescribeGroupsResponseData()
                        .setGroups(List.of(new DescribedGroup()
                                .setGroupId(describe.groups().getFirst())
                                .setAuthorizedOperations(groupDenied && !source ? 0 : bits("READ"))));
            case EndTxnRequestData _ ->
                new EndTxnResponseData()
                        .setErrorCode((transactionsDenied && !source
                                        ? Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
                                        : Errors.INVALID_PRODUCER_ID_MAPPING)
                                .code());
            default -> {
                MetadataResponseData metadata =
                        new MetadataResponseData().setClusterId(source ? sourceClusterId : "destination");
                metadata.topics()
                        .add(new MetadataResponseTopic()
                                .setName("t")
                                .setTopicAuthorizedOperations(bits(topicRights.get(source))));
                yield metadata;
            }
        };
    }

    /** The state, and the codes of the errors. */
    private String trial(String... lines) throws IOException {
        Path file = Files.writeString(
                directory.resolve("app.properties"),
                "bootstrap.servers=" + fileAddress + "\n" + String.join("\n", lines));
        LoginReport report =
                new LoginReport(logins, true, sourceAllowsAll, methods, List.of(method(1, "A", SOURCE)), renames);
        ClientTrial.Outcome outcome = new ClientTrial(
                        this::connect,
                        new ClientTrial.Target(
                                report, Set.of(1, 2), "source", List.of("t"), failedOver, listener, null),
                        "app",
                        ClientConfig.ofApplication(file, new PrintWriter(new StringWriter())))
                .run();
        return Stream.concat(
                        Stream.of(outcome.login().state().name()),
                        outcome.findings().stream()
                                .filter(finding -> finding.severity() == Severity.ERROR)
                                .map(finding -> finding.notice().code()))
                .collect(Collectors.joining(" "));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theFilesOwnAddressIsNeverContactedNorIsTheSourceAfterAFailover(boolean after) throws IOException {
        failedOver = after;
        assertThat(trial()).isEqualTo("PROVEN");
        assertThat(contacted).isEqualTo(after ? Set.of(FIRST, SECOND) : Set.of(FIRST, SECOND, SOURCE));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # rights on the source, on the destination, whether the source has no authorizer, result
        READ WRITE,    READ WRITE, false, PROVEN
        READ,          READ WRITE, false, PROVEN
        READ DELETE,   READ,       false, PROVEN
        READ WRITE,    READ,       false, LOCKED_OUT CLIENT_RIGHTS_MISSING
        READ DESCRIBE, DESCRIBE,   false, LOCKED_OUT CLIENT_RIGHTS_MISSING
        READ WRITE,    READ,       true,  UNPROVEN
        READ WRITE,    '',         true,  LOCKED_OUT CLIENT_RIGHTS_MISSING
        """)
    void itMustKeepTheRightsThatApplicationsNeed(String before, String after, boolean allowsAll, String expected)
            throws IOException {
        topicRights.putAll(Map.of(true, before, false, after));
        sourceAllowsAll = allowsAll;
        assertThat(trial()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "group, '', false, LOCKED_OUT CLIENT_RIGHTS_MISSING",
        "transactions, transactional.id=x, false, LOCKED_OUT CLIENT_RIGHTS_MISSING",
        "transactions, '', false, PROVEN",
        "group, group.id=own, true, UNPROVEN CLIENT_RIGHTS_DENIED",
        "transactions, transactional.id=x, true, UNPROVEN CLIENT_RIGHTS_DENIED",
        "topic, '', true, UNPROVEN LOGIN_WITHOUT_RIGHTS"
    })
    void theyIncludeItsGroupsAndItsTransactionalId(String denied, String line, boolean after, String expected)
            throws IOException {
        groupDenied = denied.equals("group");
        transactionsDenied = denied.equals("transactions");
        topicRights.put(false, denied.equals("topic") ? "" : "READ");
        failedOver = after;
        assertThat(trial(line)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # the source, the first broker, the second, result
        none,    none,    refuses, LOCKED_OUT CLIENT_LOGIN_FAILED
        none,    none,    down,    UNPROVEN CLIENT_LOGIN_FAILED
        none,    down,    refuses, LOCKED_OUT CLIENT_LOGIN_FAILED
        down,    refuses, none,    LOCKED_OUT CLIENT_LOGIN_FAILED
        refuses, refuses, none,    UNPROVEN CLIENT_LOGIN_FAILED CLIENT_NOT_COMPARED
        refuses, none,    none,    UNPROVEN CLIENT_NOT_COMPARED
        down,    none,    none,    UNPROVEN
        """)
    void everyBrokerMustAdmitIt(String source, String first, String second, String expected) throws IOException {
        faults.putAll(Map.of(SOURCE, source, FIRST, first, SECOND, second));
        assertThat(trial()).isEqualTo(expected);
    }

    @Test
    void aBrokerWithoutTheListenerLocksItOutUnlessItHasReportedNone() throws IOException {
        methods.removeLast();
        assertThat(trial()).isEqualTo("UNPROVEN CLIENT_LOGIN_FAILED");
        methods.add(new LoginMethod(2, "A", SECOND, "SSL", LoginMethod.ANONYMOUS, Map.of()));
        assertThat(trial()).isEqualTo("LOCKED_OUT CLIENT_LOGIN_FAILED");
        methods.removeFirst();
        assertThat(trial()).isEqualTo("LOCKED_OUT CLIENT_LOGIN_FAILED");
    }

    @ParameterizedTest
    @CsvSource({PRINCIPAL + ", PROVEN, PROVEN", PRINCIPAL + ", UNKNOWN, UNPROVEN", "User:other, PROVEN, UNPROVEN"})
    void anotherClusterAtTheSourcesAddressLeavesOnlyWhatTheImportHasProven(
            String principal, State imported, String expected) throws IOException {
        sourceClusterId = "other";
        logins = List.of(new Login(principal, imported, null, null));
        assertThat(trial()).isEqualTo(expected);
    }

    @Test
    void theSourceNeedNotKnowALoginThatThePrincipalMapNames() throws IOException {
        renames = new Renames("", List.of(PRINCIPAL));
        faults.put(SOURCE, "refuses");
        assertThat(trial()).isEqualTo("PROVEN");
        faults.put(SECOND, "refuses");
        assertThat(trial()).isEqualTo("LOCKED_OUT CLIENT_LOGIN_FAILED");
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1:99, , UNPROVEN CLIENT_LOGIN_FAILED CLIENT_LISTENER_UNKNOWN",
        "127.0.0.1:99, a, PROVEN",
        SOURCE + ", , PROVEN",
        "127.0.0.1:3, , LOCKED_OUT CLIENT_LOGIN_FAILED"
    })
    void listenersThatDisagreeProveNothingUnlessOneIsNamed(String address, String option, String expected)
            throws IOException {
        methods.addAll(List.of(method(1, "B", "127.0.0.1:3"), method(2, "B", "127.0.0.1:4")));
        faults.put("127.0.0.1:4", "refuses");
        fileAddress = address;
        listener = option;
        assertThat(trial()).isEqualTo(expected);
    }
}
