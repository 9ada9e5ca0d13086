package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.configs.Offloading;
import io.kagami.mirror.core.push.PushConfigs;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.push.coordinator.TargetTopics.Template;
import io.kagami.mirror.push.coordinator.TargetTopics.Topic;
import io.kagami.mirror.push.core.ConfigChanges;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Asks the target whether it accepts the config changes of a push, and changes nothing. Kafka validates no change of a missing topic, but applies the
 * same rules and policies to its creation. Used on the mirror's loop only.
 *
 * @param template what the topic has, or would be created with
 */
record ConfigTrial(TargetTopics topics, Topic topic, int partitions, Template template) {
    /** Completes with the target's reason if it refuses the changes. */
    CompletableFuture<Optional<String>> refusalOf(Map<String, String> changes) {
        TargetConfigs configs = template.configs();
        if (topic.exists()) {
            return changes.isEmpty() ? completedFuture(Optional.empty()) : topics.refusalOf(topic.name(), changes);
        }
        return topics.refusalOf(topic, partitions, new Template(template.replicas(), configs.with(changes, configs)));
    }

    /** The highest of the push's limits that the target allows, or else the one that it needs. */
    CompletableFuture<Long> messageBytes(PushConfigs push) {
        return firstAllowed(push.messageLimits());
    }

    private CompletableFuture<Long> firstAllowed(List<Long> limits) {
        long first = limits.get(0);
        Map<String, String> change = PushConfigs.forMessages(template.configs(), first);
        return limits.size() == 1 || change.isEmpty()
                ? completedFuture(first)
                : refusalOf(change)
                        .thenCompose(refusal -> refusal.isEmpty()
                                ? completedFuture(first)
                                : firstAllowed(limits.subList(1, limits.size())));
    }

    /** @param after the topic's configs after the handover */
    record Passed(Map<String, String> ofPush, TargetConfigs after) {}

    /** Fails with a {@link Halt} unless the target accepts the changes of the push and of its handover. */
    CompletableFuture<Passed> run(PushConfigs push) {
        if (push.last().lacksTiering() && !topic.exists()) {
            throw new Halt(StatusCode.PUSH_UNTIERED.of("reason", "its release has no tiered storage"));
        }
        TargetConfigs original = template.configs();
        return messageBytes(push).thenCompose(messageBytes -> {
            Map<String, String> ofPush = push.forPush(original, messageBytes);
            TargetConfigs pushed = original.with(ofPush, original);
            Map<String, String> ofHandover =
                    new ConfigChanges(push, List.of()).remembering(ofPush).afterHandover(pushed);
            // The topic does not have the push's overrides yet, so those that stay are validated again.
            Map<String, String> both = new TreeMap<>(ofPush);
            both.putAll(ofHandover);
            return requireTiering(ofPush)
                    .thenCompose(tiered -> require(ofPush, "push"))
                    .thenCompose(valid -> require(both, "handover"))
                    .thenApply(valid -> new Passed(ofPush, pushed.with(ofHandover, original)));
        });
    }

    /** An untiered topic would keep on the target's disks what the source keeps in remote storage. */
    private CompletableFuture<Void> requireTiering(Map<String, String> ofPush) {
        return !ofPush.containsKey(Offloading.ENABLE)
                ? completedFuture(null)
                : refusalOf(Map.of(Offloading.ENABLE, "true"))
                        .thenAccept(refusal -> refusal.ifPresent(reason -> {
                            throw new Halt(StatusCode.PUSH_UNTIERED.of("reason", reason));
                        }));
    }

    private CompletableFuture<Void> require(Map<String, String> changes, String step) {
        return refusalOf(changes)
                .thenAccept(refusal -> refusal.ifPresent(reason -> {
                    throw new Halt(StatusCode.PUSH_CONFIGS_REFUSED.of(
                            "configs", TargetConfigs.describe(changes), "step", step, "reason", reason));
                }));
    }
}
