package io.kagami.mirror;

import io.kagami.mirror.SourceConfigs.Problem;
import io.kagami.mirror.SyncTimer.Done;
import io.kagami.mirror.SyncTimer.Outcome;
import io.kagami.mirror.core.ConfigRules;
import io.kagami.mirror.core.ConfigRules.Action;
import io.kagami.mirror.core.ConfigRules.Change;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the overrides of mirror topics to what the source has: set, changed and removed ones, key by key. Changes that may remove
 * records here are held until an operator accepts them. Loop only.
 */
final class ConfigSync {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigSync.class);
    private static final int NOTES_MAX = 50;
    private static final int PROBLEMS_MAX = 5;
    static final String HELD = "CONFIG_HELD";

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final SourceConfigs configs;
    /** Of the last round. */
    private List<Problem> problems = List.of();
    /** Topics whose held changes an operator has accepted; taken by the next round. */
    private final Set<String> accepted = new HashSet<>();

    ConfigSync(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
        this.configs = new SourceConfigs(mirror, source, "what is set here stays");
    }

    /** The next round applies what is held for these topics. */
    void accept(Collection<String> topics) {
        accepted.addAll(topics);
    }

    /** What the last round could not do for these topics. */
    List<String> problems(Collection<String> topics) {
        return problems.stream()
                .filter(each -> each.topic() == null || topics.contains(each.topic()))
                .map(Problem::toString)
                .toList();
    }

    /** The configs of the topic that are not known to equal the source's. */
    List<String> differences(String topic) {
        return problems(List.of(topic));
    }

    void round(Done done) {
        TreeSet<String> names = new TreeSet<>();
        for (LocalTopic topic : mirror.cluster().topicsOf(mirror.name())) {
            if (topic.desired() != Desired.STOPPED) {
                names.add(topic.name());
            }
        }
        if (names.isEmpty()) {
            problems = List.of();
            done.with(Outcome.of(null, List.of()));
            return;
        }
        configs.read(List.copyOf(names), found -> new Round(found, done).next());
    }

    private final class Round {
        private final Deque<Map.Entry<String, Map<String, String>>> rest;
        private final Done done;
        private final List<Problem> troubles;
        private final List<String> notes = new ArrayList<>();
        private int held;

        Round(SourceConfigs.Found found, Done done) {
            this.rest = new ArrayDeque<>(found.overrides().entrySet());
            this.troubles = new ArrayList<>(found.problems());
            this.done = done;
        }

        void next() {
            while (!rest.isEmpty()) {
                Map.Entry<String, Map<String, String>> entry = rest.poll();
                Map<String, String> changes = decide(entry.getKey(), entry.getValue());
                if (!changes.isEmpty()) {
                    alter(entry.getKey(), changes, this::next);
                    return;
                }
            }
            end();
        }

        private Map<String, String> decide(String topic, Map<String, String> there) {
            boolean accept = accepted.remove(topic) || mirror.config().syncs().destructiveConfigs();
            boolean ours = mirror.cluster()
                    .topic(topic)
                    .filter(here -> mirror.name().equals(here.mirror()) && here.desired() != Desired.STOPPED)
                    .isPresent();
            Map<String, String> changes = new HashMap<>();
            if (!ours) {
                return changes; // stopped or deleted while the source was asked
            }
            for (Change change : ConfigRules.compare(
                    there,
                    mirror.cluster().configs(topic),
                    mirror.config().propertiesExclude()::includes,
                    accept,
                    mirror.cluster()::configDefault,
                    mirror.cluster()::configProblem)) {
                if (change.action() == Action.APPLY) {
                    changes.put(change.key(), change.value());
                } else if (change.action() == Action.HELD) {
                    held++;
                    note("topic " + topic + ": held until kagami mirrors --recover --mirror " + mirror.name()
                            + " --topics " + topic + " --accept-config: " + change.why());
                } else {
                    note("topic " + topic + ": " + change.key() + "=" + change.value() + " of the source is left out: "
                            + change.why());
                }
            }
            return changes;
        }

        private void alter(String topic, Map<String, String> changes, Runnable then) {
            source.onLoop(
                    mirror.cluster().alterConfigs(topic, changes),
                    altered -> {
                        LOG.atInfo()
                                .addKeyValue("mirror", mirror.name())
                                .addKeyValue("topic", topic)
                                .addKeyValue("changes", changes)
                                .log("Took over changed settings of the source's topic");
                        then.run();
                    },
                    failure -> {
                        if (changes.size() == 1) {
                            troubles.add(new Problem(
                                    topic, changes.keySet() + " could not be changed: " + SourceCluster.text(failure)));
                            then.run();
                        } else {
                            oneByOne(topic, new ArrayDeque<>(changes.entrySet()), then);
                        }
                    });
        }

        /** They don't fit together, or one of them does not fit: the others are taken. */
        private void oneByOne(String topic, Deque<Map.Entry<String, String>> changes, Runnable then) {
            Map.Entry<String, String> first = changes.poll();
            if (first == null) {
                then.run();
                return;
            }
            Map<String, String> one = new HashMap<>();
            one.put(first.getKey(), first.getValue());
            alter(topic, one, () -> oneByOne(topic, changes, then));
        }

        private void note(String text) {
            if (notes.size() < NOTES_MAX) {
                notes.add(text);
            } else if (notes.size() == NOTES_MAX) {
                notes.add("and more");
            }
        }

        private void end() {
            mirror.meters().configsHeld(held);
            problems = List.copyOf(troubles);
            String error = troubles.isEmpty()
                    ? null
                    : String.join(
                                    "; ",
                                    troubles.stream()
                                            .limit(PROBLEMS_MAX)
                                            .map(Problem::toString)
                                            .toList())
                            + (troubles.size() > PROBLEMS_MAX
                                    ? "; and " + (troubles.size() - PROBLEMS_MAX) + " more"
                                    : "");
            done.with(error == null && held > 0 ? new Outcome(HELD, null, notes) : Outcome.of(error, notes));
        }
    }
}
