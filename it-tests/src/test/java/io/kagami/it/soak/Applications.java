package io.kagami.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.security.ClientProperties;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** The running applications that one checker judges, such as production or its copies in a drill. */
final class Applications implements AutoCloseable {
    private static final List<Role> READERS = List.of(Role.BILLING, Role.WORKERS, Role.AUDITOR, Role.DEPOT);

    private final Checker checker;
    private final Findings findings;
    private final Map<Role, Application> running = new EnumMap<>(Role.class);

    Applications(Checker checker, Findings findings) {
        this.checker = checker;
        this.findings = findings;
    }

    void start(List<Role> roles, ClientProperties cluster) {
        Report.say("Starting " + roles + " on " + cluster.address());
        roles.forEach(role -> running.put(role, new Application(role, cluster, checker, findings)));
    }

    void stop(List<Role> roles) {
        Report.say("Stopping " + roles);
        roles.forEach(role -> running.get(role).requestStop());
        roles.forEach(role -> running.remove(role).awaitStop());
    }

    /** Waits until each application has advanced in each partition, and has processed all that is committed now. */
    void awaitProgress() {
        long nowMs = System.currentTimeMillis();
        Eventually.within(Progress.STALL).pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> {
            assertThat(running.keySet())
                    .as("the applications that advance")
                    .allMatch(role -> running.get(role).advancedAfter(nowMs));
            assertProcessed(nowMs);
        });
    }

    /** Waits until nothing is left to process, after the producers have stopped. */
    void awaitRest() {
        Eventually.within(Progress.STALL)
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertProcessed(Long.MAX_VALUE));
    }

    private void assertProcessed(long beforeMs) {
        assertThat(checker.unprocessed(Role.BANK.topic, beforeMs).stream().limit(10))
                .as("the payments without a statement")
                .isEmpty();
        for (Role role : READERS.stream().filter(running::containsKey).toList()) {
            assertThat(checker.unreceived(role.id(), role.topic, beforeMs).stream()
                            .limit(10))
                    .as("the records that %s lacks", role)
                    .isEmpty();
        }
    }

    /** Ends them without waiting for their cluster. */
    void abandon() {
        running.values().forEach(Application::abandon);
        running.values().forEach(Application::requestStop);
        running.values().forEach(Application::awaitStop);
        running.clear();
    }

    @Override
    public void close() {
        abandon();
    }
}
