package io.kagami.it.diff;

import io.kagami.protocol.Api;
import io.kagami.protocol.ApiTable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.common.protocol.ApiKeys;

/** Runs all cases against an Apache Kafka and a Kagami of one broker each, which are new: nobody else may use them meanwhile. */
public final class Comparison {
    private static final int WORKERS = 4;
    private static final boolean EVERY_VERSION = Boolean.getBoolean("diff.every.version");
    private static final String PREFIX = System.getProperty("diff.prefix", "");
    private static final Duration PATIENCE = Duration.ofMillis(Long.getLong("diff.patience.ms", 20_000));
    /** Its cases see everything that a broker has, and are run before and beside no others. */
    private static final String ALONE = "alone.txt";

    private static final List<String> FILES = List.of(
            ALONE,
            "negotiation.txt",
            "coordinators.txt",
            "metadata.txt",
            "produce.txt",
            "fetch.txt",
            "groups.txt",
            "consumers.txt",
            "shares.txt",
            "offsets.txt",
            "transactions.txt",
            "topics.txt",
            "configs.txt",
            "acls.txt");

    /** Files that other tests run, on brokers with other configs. */
    private static final List<String> ELSEWHERE = List.of("streams.txt");

    /** What came of one case at one version. */
    public record Outcome(String name, List<String> differences) {}

    private final int kafkaPort;
    private final int kagamiPort;
    private final Allowed allowed;
    private final List<Case> cases = new ArrayList<>();

    public Comparison(int kafkaPort, int kagamiPort) {
        this(kafkaPort, kagamiPort, FILES, "allowed.txt");
    }

    Comparison(int kafkaPort, int kagamiPort, List<String> files, String allowedFile) {
        this.allowed = new Allowed(allowedFile);
        this.kafkaPort = kafkaPort;
        this.kagamiPort = kagamiPort;
        files.forEach(file -> cases.addAll(Case.read(file)));
    }

    /**
     * All outcomes, in the order of the files.
     *
     * @param only a text in file or name of the cases that are run
     */
    public List<Outcome> run(String only) throws IOException, InterruptedException, ExecutionException {
        Identity.prepare(kafkaPort);
        Identity.prepare(kagamiPort);
        Map<String, String> kafkaWords = Identity.words(kafkaPort);
        Map<String, String> kagamiWords = Identity.words(kagamiPort);
        ExecutorService workers = Executors.newFixedThreadPool(WORKERS);
        try {
            List<Future<Outcome>> outcomes = new ArrayList<>();
            for (Case each : cases) {
                if (!(each.place() + " " + each.name()).contains(only)) {
                    continue;
                }
                for (int number : each.runs(EVERY_VERSION)) {
                    String id = PREFIX + cases.indexOf(each) + "r" + number;
                    Future<Outcome> outcome = workers.submit(() -> new Outcome(
                            each.place() + " " + each.name() + ", run " + number,
                            differences(each, number, id, kafkaWords, kagamiWords)));
                    outcomes.add(outcome);
                    if (each.place().startsWith(ALONE)) {
                        outcome.get();
                    }
                }
            }
            List<Outcome> all = new ArrayList<>();
            for (Future<Outcome> outcome : outcomes) {
                all.add(outcome.get());
            }
            return all;
        } finally {
            workers.shutdownNow();
        }
    }

    /** On a busy machine, Kafka itself can leave a request unanswered. The case then runs once more, with other names. */
    private List<String> differences(
            Case each, int number, String id, Map<String, String> kafkaWords, Map<String, String> kagamiWords) {
        List<String> found = List.of();
        for (String run : List.of(id, id + "x")) {
            Side kafka = new Side(kafkaPort, kafkaWords, run);
            found = CaseRun.run(each, number, kafka, new Side(kagamiPort, kagamiWords, run), allowed, PATIENCE);
            if (found.isEmpty() || !kafka.wasSilent()) {
                break;
            }
        }
        return found;
    }

    /** Entries of the list of allowed differences that matched nothing or give no reason. */
    public List<String> idleAllowances() {
        return allowed.idle().stream().map(Allowed.Entry::toString).toList();
    }

    /** Lowest and highest versions of public APIs, and those where the encoding changes, that no case sends. */
    public Set<String> untried() {
        Set<String> tried = new HashSet<>();
        List<Case> everywhere = new ArrayList<>(cases);
        ELSEWHERE.forEach(file -> everywhere.addAll(Case.read(file)));
        for (Case each : everywhere) {
            for (int run : each.runs(EVERY_VERSION)) {
                each.steps().stream()
                        .filter(step -> step.api() != null)
                        .forEach(step -> tried.add(step.api().name + " v" + step.version(run)));
            }
        }
        Set<String> untried = new TreeSet<>();
        for (Api api : ApiTable.SUPPORTED) {
            if (api.visibility() == Api.Visibility.PUBLIC) {
                ApiKeys key = ApiKeys.forId(api.key());
                Step all = new Step(Step.Kind.ASK, null, key, api.min(), api.max(), Map.of(), null);
                all.boundaries().forEach(run -> untried.add(key.name + " v" + all.version(run)));
            }
        }
        untried.removeAll(tried);
        return untried;
    }
}
