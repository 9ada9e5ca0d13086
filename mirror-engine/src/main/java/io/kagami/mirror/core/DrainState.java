package io.kagami.mirror.core;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The state machine of a drain. Each round reads the source's end offsets. A topic is drained if it is complete in the rounds before and after a
 * successful sync.
 *
 * @param topics those to sync, or at the end those that are drained
 * @param waiting why each topic was not complete in the last round
 * @param failures why the last sync of each topic has failed
 */
public record DrainState(Step step, List<String> topics, Map<String, String> waiting, Map<String, String> failures) {
    public static final DrainState BEGIN = new DrainState(Step.WAIT, List.of(), Map.of(), Map.of());

    public enum Step {
        /** Runs another round after a pause. */
        WAIT,
        /** Syncs the topics, then runs a round to confirm them. */
        SYNC,
        /** The one sync after the timeout, for the topics that are complete. */
        LAST_SYNC,
        END
    }

    /** @param late whether the timeout has passed */
    public DrainState afterRound(List<String> complete, Map<String, String> incomplete, boolean late) {
        if (!late && !incomplete.isEmpty()) {
            // Synced offsets would be old by the time that the other topics are complete.
            return new DrainState(Step.WAIT, List.of(), incomplete, failures);
        }
        List<String> healthy =
                complete.stream().filter(topic -> !failures.containsKey(topic)).toList();
        List<String> drained =
                healthy.stream().filter(new HashSet<>(topics)::contains).toList();
        if (drained.size() == complete.size() || step == Step.LAST_SYNC) {
            return new DrainState(Step.END, drained, incomplete, failures);
        }
        // The last sync omits topics that keep failing, so that they do not hold back the others.
        return new DrainState(
                late ? Step.LAST_SYNC : Step.SYNC,
                late && !healthy.isEmpty() ? healthy : complete,
                incomplete,
                failures);
    }

    /** Replaces the failures of the checked topics. Until then they are kept, so that a drain that times out during a sync still names them. */
    public DrainState withFailures(Collection<String> checked, Map<String, String> found) {
        Map<String, String> all = new HashMap<>(failures);
        checked.forEach(all::remove);
        all.putAll(found);
        return new DrainState(step, topics, waiting, all);
    }

    /** The end of the forwarded topics could not be proven, so all topics wait again. */
    public DrainState afterFailedSwitch(String reason) {
        Map<String, String> all = new HashMap<>(waiting);
        topics.forEach(topic -> all.put(topic, reason));
        return new DrainState(Step.WAIT, List.of(), all, failures);
    }

    /** Ends without a drained topic. */
    public DrainState abandoned() {
        return new DrainState(Step.END, List.of(), waiting, failures);
    }

    /** Empty if the topic only awaits the source's confirmation. */
    public Optional<String> obstacle(String topic) {
        return Optional.ofNullable(waiting.getOrDefault(topic, failures.get(topic)));
    }
}
