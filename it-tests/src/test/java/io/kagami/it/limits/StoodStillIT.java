package io.kagami.it.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.GroupMember;
import io.kagami.it.support.KagamiProcess;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A broker that stands still for a while, as a virtual machine that is moved, and then goes on. */
@FullTier
class StoodStillIT {
    private static final Duration SOON = Duration.ofSeconds(30);
    private static final String SESSION_MS = "3000";
    private static final String TOPIC = "watched";

    private static GroupMember member(KagamiProcess kagami, String protocol) {
        Map<String, Object> session = protocol.equals("classic") ? Map.of("session.timeout.ms", SESSION_MS) : Map.of();
        return new GroupMember(
                kagami.bootstrap(),
                protocol,
                protocol,
                session,
                (consumer, listener) -> consumer.subscribe(List.of(TOPIC), listener));
    }

    private static void awaitRecords(long count, GroupMember... members) {
        for (GroupMember member : members) {
            Eventually.within(SOON).until(() -> member.records() >= count);
        }
    }

    @Test
    void nobodyLosesAPartitionForHeartbeatsThatItCouldNotHear() {
        try (KagamiProcess kagami = KagamiProcess.start(
                "stood-still",
                Map.of(
                        "group.min.session.timeout.ms",
                        SESSION_MS,
                        "group.consumer.min.session.timeout.ms",
                        SESSION_MS,
                        "group.consumer.session.timeout.ms",
                        SESSION_MS,
                        "group.consumer.min.heartbeat.interval.ms",
                        "200",
                        "group.consumer.heartbeat.interval.ms",
                        "200",
                        "offsets.topic.num.partitions",
                        "1"))) {
            Fill.create(kagami.bootstrap(), TOPIC, 1, Map.of());
            try (GroupMember classic = member(kagami, "classic");
                    GroupMember consumer = member(kagami, "consumer")) {
                Fill.one(kagami.bootstrap(), TOPIC);
                awaitRecords(1, classic, consumer);
                kagami.standStill(Duration.ofMillis(3 * Long.parseLong(SESSION_MS)));
                Fill.one(kagami.bootstrap(), TOPIC);
                awaitRecords(2, classic, consumer);
                assertThat(List.of(classic.taken(), consumer.taken()))
                        .as("partitions that were taken from members")
                        .containsOnly(0);
            }
        }
    }
}
