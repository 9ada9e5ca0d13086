package io.kagami.it.diff;

import io.kagami.protocol.Api;
import io.kagami.protocol.ApiTable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Runs each case of rights.txt against Kafka and Kagami as several users: one without rights, one with exactly the rights in the case's title,
 * and for each of those a user who may do everything else.
 */
public final class RightsComparison {
    private static final Pattern RIGHT = Pattern.compile("[A-Z_]+:[A-Z_]+");
    private static final Pattern DENIAL = Pattern.compile("rrorCode=(29|30|31|53)\\b|" + Wire.CLOSED);
    private static final Duration PATIENCE = Duration.ofSeconds(20);
    private static final String NO_RIGHTS = "nobody";

    /** The listeners of a broker: one for a super user, and one with SASL/PLAIN. */
    public record Endpoint(int adminPort, int saslPort) {}

    private final List<Case> cases = Case.read("rights.txt");
    private final Allowed allowed = new Allowed("allowed.txt", "allowed-with-rights.txt");

    static List<String> rights(Case test) {
        return RIGHT.matcher(test.name()).results().map(MatchResult::group).toList();
    }

    /** The ACLs by user name. The user with the exact rights comes last. */
    private static Map<String, List<AclBinding>> users(Case test) {
        Map<String, List<AclBinding>> users = new LinkedHashMap<>(Map.of(NO_RIGHTS, List.of()));
        List<String> rights = rights(test);
        String exact = String.join("_", rights).replace(':', '_');
        for (String missing : rights) {
            String user = exact + "_without_" + missing.replace(':', '_');
            Stream<String> granted = Stream.concat(rights.stream(), Stream.of(missing.replaceFirst(":.*", ":ALL")));
            users.put(
                    user,
                    Stream.concat(
                                    granted.map(right -> acl(user, right, AclPermissionType.ALLOW)),
                                    Stream.of(acl(user, missing, AclPermissionType.DENY)))
                            .toList());
        }
        if (!rights.isEmpty()) {
            users.put(
                    exact,
                    rights.stream()
                            .map(right -> acl(exact, right, AclPermissionType.ALLOW))
                            .toList());
        }
        return users;
    }

    private static AclBinding acl(String user, String right, AclPermissionType permission) {
        ResourceType type = ResourceType.valueOf(right.split(":")[0]);
        return new AclBinding(
                type == ResourceType.CLUSTER
                        ? new ResourcePattern(type, "kafka-cluster", PatternType.LITERAL)
                        : new ResourcePattern(type, "ok", PatternType.PREFIXED),
                new AccessControlEntry("User:" + user, "*", AclOperation.valueOf(right.split(":")[1]), permission));
    }

    /** The users and ACLs that both brokers need. */
    public Map<String, List<AclBinding>> allUsers() {
        Map<String, List<AclBinding>> all = new TreeMap<>();
        cases.forEach(test -> all.putAll(users(test)));
        return all;
    }

    public List<String> untriedApis() {
        Set<Short> tried = cases.stream()
                .flatMap(test -> test.steps().stream())
                .filter(step -> Side.USER_STEP.equals(step.name()))
                .map(step -> step.api().id)
                .collect(Collectors.toSet());
        return ApiTable.SUPPORTED.stream()
                .filter(api -> api.visibility() == Api.Visibility.PUBLIC && !tried.contains(api.key()))
                .map(Api::name)
                .toList();
    }

    public List<Comparison.Outcome> run(Endpoint kafka, Endpoint kagami) throws IOException {
        Identity.prepare(kafka.adminPort());
        Identity.prepare(kagami.adminPort());
        Map<String, String> kafkaWords = Identity.words(kafka.adminPort());
        Map<String, String> kagamiWords = Identity.words(kagami.adminPort());
        List<Comparison.Outcome> outcomes = new ArrayList<>();
        int runs = 0;
        for (Case test : cases) {
            List<String> differences = new ArrayList<>();
            for (int number : test.runs(Boolean.getBoolean("diff.every.version"))) {
                List<Long> denials = new ArrayList<>();
                for (String user : users(test).keySet()) {
                    String id = "r" + (1_000_000_000 + runs++) + "r";
                    Side kagamiSide = new Side(kagami.adminPort(), kagamiWords, id).as(user, kagami.saslPort());
                    CaseRun.run(
                                    test,
                                    number,
                                    new Side(kafka.adminPort(), kafkaWords, id).as(user, kafka.saslPort()),
                                    kagamiSide,
                                    allowed,
                                    PATIENCE)
                            .forEach(difference -> differences.add(user + ": " + difference));
                    denials.add(DENIAL.matcher(String.valueOf(kagamiSide.userResponse()))
                            .results()
                            .count());
                }
                if (!test.name().matches("(lists|denies) .*")
                        && denials.size() > 1
                        && denials.get(0) <= denials.get(denials.size() - 1)) {
                    differences.add("the rights make no difference; denials per user: " + denials);
                }
            }
            outcomes.add(new Comparison.Outcome(test.place() + " " + test.name(), differences));
        }
        return outcomes;
    }
}
