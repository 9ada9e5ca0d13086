package io.kagami.it.diff;

import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** One case at one version: sends every step to both brokers and collects where the answers differ. */
final class CaseRun {
    private static final Duration PAUSE = Duration.ofMillis(20);
    private static final Duration SHORT_PAUSE = Duration.ofMillis(2);
    /** Of the patience, what a request that may wait gets to be answered at once. */
    private static final int GRACE = 50;

    /** Kafka shows some changes a moment after it has confirmed them: what only reads is asked again while the answers differ. */
    private static final Set<ApiKeys> READS = Set.of(
            ApiKeys.FETCH,
            ApiKeys.LIST_OFFSETS,
            ApiKeys.METADATA,
            ApiKeys.OFFSET_FETCH,
            ApiKeys.FIND_COORDINATOR,
            ApiKeys.DESCRIBE_GROUPS,
            ApiKeys.LIST_GROUPS,
            ApiKeys.DESCRIBE_ACLS,
            ApiKeys.DESCRIBE_CLIENT_QUOTAS,
            ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
            ApiKeys.DESCRIBE_CONFIGS,
            ApiKeys.DESCRIBE_LOG_DIRS,
            ApiKeys.LIST_PARTITION_REASSIGNMENTS,
            ApiKeys.DESCRIBE_CLUSTER,
            ApiKeys.DESCRIBE_PRODUCERS,
            ApiKeys.DESCRIBE_TRANSACTIONS,
            ApiKeys.LIST_TRANSACTIONS,
            ApiKeys.LIST_CONFIG_RESOURCES,
            ApiKeys.STREAMS_GROUP_DESCRIBE,
            ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
            ApiKeys.CONSUMER_GROUP_DESCRIBE,
            ApiKeys.SHARE_GROUP_DESCRIBE,
            ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
            ApiKeys.DESCRIBE_QUORUM);

    /** Where clients go by the order of an answer; elsewhere Kafka's is that of its hash maps. */
    private static final Set<ApiKeys> ORDERED = Set.of(ApiKeys.DESCRIBE_TOPIC_PARTITIONS, ApiKeys.API_VERSIONS);

    /** With these a coordinator asks to be asked again, and nothing has happened. */
    private static final Set<Long> LATER = Set.of(
            (long) Errors.COORDINATOR_LOAD_IN_PROGRESS.code(),
            (long) Errors.COORDINATOR_NOT_AVAILABLE.code(),
            (long) Errors.NOT_COORDINATOR.code(),
            (long) Errors.CONCURRENT_TRANSACTIONS.code());

    /**
     * What is not in a transaction is refused with the first up to some version and with the second from there on. Kafka looks at several producers at once,
     * and answers all of them as the version of the first wants it.
     */
    private static final Set<Long> NOT_IN_TRANSACTION =
            Set.of((long) Errors.INVALID_TXN_STATE.code(), (long) Errors.TRANSACTION_ABORTABLE.code());

    private final Case what;
    private final int number;
    private final Side kafka;
    private final Side kagami;
    private final Allowed allowed;
    private final Duration patience;
    private final Runnable restart;
    private final List<String> differences = new ArrayList<>();
    /** From 1, also of steps that are equal. */
    private final IdentityHashMap<Step, Integer> places = new IdentityHashMap<>();
    /** Requests without an answer, by the member that sent them. */
    private final Map<String, Step> waiting = new LinkedHashMap<>();

    private CaseRun(
            Case what, int number, Side kafka, Side kagami, Allowed allowed, Duration patience, Runnable restart) {
        this.what = what;
        this.number = number;
        this.kafka = kafka;
        this.kagami = kagami;
        this.allowed = allowed;
        this.patience = patience;
        this.restart = restart;
        what.steps().forEach(step -> places.put(step, places.size() + 1));
    }

    /**
     * The differences that are not allowed, one a line, in the order of the steps.
     *
     * @param patience for what takes a moment to be the same
     */
    static List<String> run(Case what, int number, Side kafka, Side kagami, Allowed allowed, Duration patience) {
        return new CaseRun(what, number, kafka, kagami, allowed, patience, () -> {
                    throw new IllegalStateException("cases share their brokers");
                })
                .run(false);
    }

    /**
     * The same of the first step that shows any, as {@code (step) difference}; those behind it are not sent.
     *
     * @param restart returns when both brokers have been started anew
     */
    static List<String> untilFirst(
            Case what, Side kafka, Side kagami, Allowed allowed, Duration patience, Runnable restart) {
        return new CaseRun(what, 0, kafka, kagami, allowed, patience, restart).run(true);
    }

    private List<String> run(boolean untilFirst) {
        try (kafka;
                kagami) {
            for (Step step : what.steps()) {
                step(step);
                released();
                if (untilFirst && !differences.isEmpty()) {
                    break;
                }
            }
        } catch (RuntimeException e) {
            differences.add("ended early: " + e);
        }
        return differences;
    }

    private void step(Step step) {
        switch (step.kind()) {
            case BEGIN -> {
                kafka.send(step, number);
                kagami.send(step, number);
            }
            case WAIT -> compare(step, kafka.receive(step), kagami.receive(step));
            case MAY_WAIT -> {
                if (waiting.remove(step.name()) != null) {
                    kafka.giveUp(step);
                    kagami.giveUp(step);
                }
                kafka.send(step, number);
                kagami.send(step, number);
                waiting.put(step.name(), step);
            }
            case PAUSE ->
                LockSupport.parkNanos(
                        Duration.ofMillis(Long.parseLong(step.body().toString()))
                                .toNanos());
            case RESTART -> {
                kafka.close();
                kagami.close();
                waiting.clear();
                restart.run();
            }
            case TOPIC -> topic(step);
            case ASK, BYTES -> {
                kafka.send(step, number);
                kagami.send(step, number);
                if (step.until() != null) {
                    compare(step, awaited(kafka, step), awaited(kagami, step));
                    return;
                }
                Object there = settled(kafka, step);
                Object here = settled(kagami, step);
                boolean repeatable =
                        step.api() != null && (READS.contains(step.api()) || has(NOT_IN_TRANSACTION, there));
                if (repeatable && !same(step, there, here)) {
                    again(step, there, here);
                } else {
                    compare(step, there, here);
                }
            }
        }
    }

    /** Compares what had to wait and is answered now. */
    private void released() {
        Optional<Step> next = nextReleased();
        while (next.isPresent()) {
            Step step = next.get();
            eventually(patience, SHORT_PAUSE, () -> kafka.answered(step) && kagami.answered(step));
            Object there = kafka.answered(step) ? kafka.receive(step) : Wire.NOTHING;
            Object here = kagami.answered(step) ? kagami.receive(step) : Wire.NOTHING;
            waiting.remove(step.name());
            compare(step, there, here);
            next = nextReleased();
        }
    }

    /** One that a broker has answered; waits a little for it. */
    private Optional<Step> nextReleased() {
        AtomicReference<Optional<Step>> next = new AtomicReference<>(Optional.empty());
        if (!waiting.isEmpty()) {
            eventually(patience.dividedBy(GRACE), SHORT_PAUSE, () -> {
                next.set(waiting.values().stream()
                        .filter(step -> kafka.answered(step) || kagami.answered(step))
                        .findFirst());
                return next.get().isPresent();
            });
        }
        return next.get();
    }

    private void again(Step step, Object there, Object here) {
        AtomicReference<Object> left = new AtomicReference<>(there);
        AtomicReference<Object> right = new AtomicReference<>(here);
        eventually(() -> {
            kafka.send(step, number);
            kagami.send(step, number);
            left.set(kafka.receive(step));
            right.set(kagami.receive(step));
            return same(step, left.get(), right.get());
        });
        compare(step, left.get(), right.get());
    }

    private Object settled(Side side, Step step) {
        AtomicReference<Object> answer = new AtomicReference<>(side.receive(step));
        if (asksToRepeat(answer.get())) {
            eventually(() -> {
                side.send(step, number);
                answer.set(side.receive(step));
                return !asksToRepeat(answer.get());
            });
        }
        return answer.get();
    }

    private Object awaited(Side side, Step step) {
        AtomicReference<Object> answer = new AtomicReference<>(side.receive(step));
        if (!step.until().holds(answer.get())) {
            eventually(() -> {
                side.send(step, number);
                answer.set(side.receive(step));
                return step.until().holds(answer.get());
            });
        }
        return answer.get();
    }

    static boolean asksToRepeat(Object answer) {
        return has(LATER, answer);
    }

    private static boolean has(Set<Long> errors, Object answer) {
        if (answer instanceof Map<?, ?> map) {
            return (map.get("errorCode") instanceof String code && errors.contains(Long.valueOf(code)))
                    || map.values().stream().anyMatch(each -> has(errors, each));
        }
        return answer instanceof List<?> list && list.stream().anyMatch(each -> has(errors, each));
    }

    private void eventually(Callable<Boolean> condition) {
        eventually(patience, PAUSE, condition);
    }

    private static void eventually(Duration most, Duration pause, Callable<Boolean> condition) {
        try {
            Awaitility.await()
                    .pollInSameThread()
                    .pollDelay(pause)
                    .pollInterval(pause)
                    .atMost(most)
                    .until(condition);
        } catch (ConditionTimeoutException e) {
            // the last answers are what is compared
        }
    }

    private boolean same(Step step, Object there, Object here) {
        return lines(step, there, here).isEmpty();
    }

    private void compare(Step step, Object there, Object here) {
        differences.addAll(lines(step, there, here));
    }

    private List<String> lines(Step step, Object there, Object here) {
        String place = "(" + places.getOrDefault(step, 0) + ") " + step
                + (step.api() == null ? "" : " v" + step.version(number));
        return Differences.between(there, here, step.api() != null && ORDERED.contains(step.api())).stream()
                .map(line -> place + " " + line)
                .filter(line -> !allowed.covers(what.name() + ": " + line))
                .toList();
    }

    /** The request of a step {@code topic NAME [PARTITIONS [KEY=VALUE...]]}. */
    static Step creation(Step topic) {
        String[] words = topic.body().toString().split(" ");
        StringBuilder configs = new StringBuilder();
        for (int i = 2; i < words.length; i++) {
            String[] config = words[i].split("=", 2);
            configs.append("{name: '" + config[0] + "', value: '" + config[1] + "'}");
        }
        return ask(
                words[0].replace("%", ""),
                ApiKeys.CREATE_TOPICS,
                "{timeoutMs: 20000, topics: [{name: '" + words[0] + "', numPartitions: " + partitions(words)
                        + ", replicationFactor: 1, configs: [" + configs + "]}]}");
    }

    private static int partitions(String[] words) {
        return words.length > 1 ? Integer.parseInt(words[1]) : 1;
    }

    private void topic(Step topic) {
        step(creation(topic));
        String[] words = topic.body().toString().split(" ");
        String all = IntStream.range(0, partitions(words))
                .mapToObj(partition -> "{partitionIndex: " + partition + ", timestamp: -1}")
                .collect(Collectors.joining(" "));
        // metadata names a leader a moment before Kafka's leads
        Step ends = ask(
                null,
                ApiKeys.LIST_OFFSETS,
                "{replicaId: -1, topics: [{name: '" + words[0] + "', partitions: [" + all + "]}]}");
        for (Side side : List.of(kafka, kagami)) {
            eventually(() -> {
                side.send(ends, 0);
                return !String.valueOf(side.receive(ends)).matches(".*errorCode=[^0].*");
            });
        }
    }

    private static Step ask(String name, ApiKeys api, String fields) {
        int version = api.latestVersion();
        return new Step(Step.Kind.ASK, name, api, version, version, Literal.read(fields), null);
    }
}
