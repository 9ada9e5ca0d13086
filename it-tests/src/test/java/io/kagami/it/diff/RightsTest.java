package io.kagami.it.diff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.kagami.it.support.EmbeddedBroker;
import io.kagami.it.support.Ports;
import io.kagami.it.support.security.Jaas;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclMessages;
import io.kagami.protocol.acl.AclResource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * Each of Kafka's requests needs exactly the rights that its case names, in every version. {@link SameRightsIT} shows that those of rights.txt
 * are Kafka's, and that no API lacks a case.
 */
class RightsTest {
    private static final Pattern MEANS_FOREIGN = Pattern.compile("\\bno\\b");
    private static final Pattern NAMES_FOREIGN = Pattern.compile("(?<!answer=)\\bno\\b");
    private static final Pattern DENIED_AS = Pattern.compile("\\(denied as (\\w+)\\)");
    private static final List<Case> CASES = Stream.of("rights.txt", "rights-without-kafka.txt")
            .flatMap(file -> Case.read(file).stream())
            .toList();

    private static final int ADMIN_PORT = Ports.free();
    private static final int SASL_PORT = Ports.free();
    private static EmbeddedBroker broker;
    private static Uuid foreignId;
    private static int runs;

    @BeforeAll
    static void start() throws IOException {
        Map<String, List<Acl>> users = new HashMap<>();
        CASES.forEach(test -> users.putAll(users(test)));
        Map<String, String> passwords =
                users.keySet().stream().collect(Collectors.toMap(user -> "user_" + user, user -> user));
        broker = new EmbeddedBroker(
                "rights",
                "listeners=PLAINTEXT://127.0.0.1:" + ADMIN_PORT + ",SASL_PLAINTEXT://127.0.0.1:" + SASL_PORT,
                "sasl.enabled.mechanisms=PLAIN",
                "listener.name.sasl_plaintext.plain.sasl.jaas.config=" + Jaas.of(Jaas.PLAIN, passwords),
                "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users=User:ANONYMOUS",
                "auto.create.topics.enable=true",
                "transaction.state.log.num.partitions=1");
        Identity.prepare(ADMIN_PORT);
        try (Wire admin = new Wire(ADMIN_PORT)) {
            admin.send(
                    ApiKeys.CREATE_ACLS,
                    (short) 3,
                    new CreateAclsRequestData()
                            .setCreations(users.values().stream()
                                    .flatMap(List::stream)
                                    .map(AclMessages::creation)
                                    .toList()));
            admin.receive();
            run(CASES.getFirst(), 0, exact(CASES.getFirst()));
            admin.send(
                    ApiKeys.METADATA,
                    (short) 12,
                    new MetadataRequestData()
                            .setTopics(List.of(new MetadataRequestData.MetadataRequestTopic().setName("no"))));
            List<?> topics = (List<?>) ((Map<?, ?>) admin.receive()).get("topics");
            foreignId = (Uuid) ((Map<?, ?>) topics.getFirst()).get("topicId");
        }
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    private static String exact(Case test) {
        return test.place().replaceAll("\\W", "_");
    }

    private static String without(Case test, String right) {
        return exact(test) + "_without_" + right.replace(':', '_');
    }

    /** A user who lacks a right has all others on that type of resource, except those that a case of the same subject accepts instead. */
    private static Map<String, List<Acl>> users(Case test) {
        List<String> rights = RightsComparison.rights(test);
        Map<String, List<Acl>> users = new HashMap<>();
        users.put(exact(test), acls(exact(test), rights.stream(), AclPermissionType.ALLOW));
        for (String missing : rights) {
            String user = without(test, missing);
            Stream<String> granted = Stream.concat(rights.stream(), Stream.of(missing.replaceFirst(":.*", ":ALL")));
            Stream<String> equivalent = CASES.stream()
                    .filter(other -> subject(other).equals(subject(test)))
                    .flatMap(other -> RightsComparison.rights(other).stream())
                    .filter(right -> right.equals(missing) || !rights.contains(right));
            users.put(
                    user,
                    Stream.of(
                                    acls(user, granted, AclPermissionType.ALLOW),
                                    acls(user, equivalent, AclPermissionType.DENY))
                            .flatMap(List::stream)
                            .toList());
        }
        return users;
    }

    private static String subject(Case test) {
        return test.name().replaceFirst(" [A-Z_]+:.*", "");
    }

    private static List<Acl> acls(String user, Stream<String> rights, AclPermissionType permission) {
        return rights.map(right -> right.split(":"))
                .map(right -> new Acl(
                        AclResource.valueOf(right[0]),
                        right[0].equals("CLUSTER") ? AclResource.CLUSTER_NAME : "ok",
                        PatternType.PREFIXED,
                        "User:" + user,
                        Acl.WILDCARD,
                        AclOperation.valueOf(right[1]),
                        permission))
                .toList();
    }

    /** What each of the user's steps has served. */
    private static List<Served> run(Case test, int number, String user) {
        List<Served> responses = new ArrayList<>();
        try (Side side = new Side(ADMIN_PORT, Map.of(), "r" + (1_000_000_000 + runs++) + "r").as(user, SASL_PORT)) {
            for (Step step : test.steps()) {
                ask(side, step.kind() == Step.Kind.TOPIC ? CaseRun.creation(step) : step, number);
                if (Side.USER_STEP.equals(step.name())) {
                    responses.add(Served.of(side.userResponse(), foreignId));
                }
            }
        }
        return responses;
    }

    private static void ask(Side side, Step step, int number) {
        Callable<Boolean> settled = () -> {
            side.send(step, number);
            Object response = side.receive(step);
            return !CaseRun.asksToRepeat(response)
                    && (step.until() == null || step.until().holds(response));
        };
        if (!assertDoesNotThrow(settled::call)) {
            Awaitility.await().pollInSameThread().atMost(Duration.ofMinutes(1)).until(settled);
        }
    }

    @TestFactory
    Stream<DynamicTest> aRequestNeedsExactlyItsRights() {
        return CASES.stream()
                .skip(1)
                .map(test -> dynamicTest(
                        test.place() + " " + test.name(),
                        () -> test.runs(true).forEach(number -> check(test, number))));
    }

    private static void check(Case test, int number) {
        List<Step> steps = test.steps().stream()
                .filter(step -> Side.USER_STEP.equals(step.name()))
                .toList();
        IntFunction<String> place =
                i -> test.name() + ": " + steps.get(i) + " v" + steps.get(i).version(number);
        List<Served> exact = run(test, number, exact(test));
        for (int i = 0; i < steps.size(); i++) {
            checkExact(test, steps.get(i), exact.get(i), place.apply(i));
        }
        if (test.name().matches("denies .*|.* implied .*") || !test.runs(false).contains(number)) {
            return;
        }
        for (String missing : RightsComparison.rights(test)) {
            List<Served> lacking = run(test, number, without(test, missing));
            String type = DENIED_AS
                    .matcher(test.name())
                    .results()
                    .map(match -> match.group(1))
                    .findAny()
                    .orElse(missing.split(":")[0]);
            for (int i = 0; i < steps.size(); i++) {
                String what = place.apply(i) + " without " + missing;
                List<Served.Part> anyway = exact.get(i).denied();
                assertThat(exact.get(i).served())
                        .as(what)
                        .anyMatch(Predicate.not(lacking.get(i).parts()::contains));
                assertThat(lacking.get(i).denied())
                        .as(what)
                        .allMatch(part -> anyway.contains(part)
                                || part.denial() == Errors.valueOf(type + "_AUTHORIZATION_FAILED"));
            }
        }
    }

    private static void checkExact(Case test, Step step, Served response, String what) {
        List<String> rights = RightsComparison.rights(test);
        assertThat(response.operations())
                .as(what)
                .allMatch(operation -> operation == AclOperation.DESCRIBE
                        || rights.stream().anyMatch(right -> right.endsWith(":" + operation)));
        if (!NAMES_FOREIGN.matcher(step.body().toString()).find()) {
            assertThat(response.denied())
                    .as(what)
                    .noneMatch(part -> part.names().contains("no"));
        }
        if (test.name().startsWith("denies")) {
            assertThat(response.served()).as(what).isEmpty();
            return;
        }
        assertThat(response.served()).as(what).isNotEmpty();
        assertThat(response.denied()).as(what).allMatch(Served.Part::foreign);
        // A right on the cluster covers all names.
        if (rights.stream().noneMatch(right -> right.startsWith("CLUSTER:"))) {
            assertThat(response.served()).as(what).noneMatch(Served.Part::foreign);
            if (MEANS_FOREIGN.matcher(step.body().toString()).find()
                    && !test.name().startsWith("lists")) {
                assertThat(response.denied()).as(what).isNotEmpty();
            }
        }
    }
}
