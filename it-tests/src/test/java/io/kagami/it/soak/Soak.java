package io.kagami.it.soak;

import io.kagami.it.soak.Findings.Kind;
import io.kagami.it.soak.Sampler.Sample;
import io.kagami.it.support.Checkout;
import io.kagami.protocol.JsonText;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.kafka.common.utils.Utils;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The program behind {@code it-tests/soak}. */
@Command(
        name = "it-tests/soak",
        sortOptions = false,
        description =
                "Runs applications through faults and the manual's procedures. Exits with 1 if a guarantee is broken.")
public final class Soak implements Callable<Integer> {
    @Option(
            names = "--minutes",
            required = true,
            paramLabel = "N",
            description = "Begin no episode after this time, except in the first round.")
    private int minutes;

    @Option(names = "--seed", paramLabel = "S", description = "Selects the faults (default: random).")
    private long seed = new Random().nextInt(1_000_000);

    @Option(
            names = "--episodes",
            split = ",",
            paramLabel = "NAME",
            description = "The episodes of a round (default: ${COMPLETION-CANDIDATES}).")
    private List<Episodes.Episode> round = new ArrayList<>(List.of(Episodes.Episode.values()));

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "A new directory for data, logs and results (default: in it-tests/target/soak).")
    private Path dir =
            Checkout.root().resolve("it-tests/target/soak/%tF-%<tH%<tM%<tS".formatted(System.currentTimeMillis()));

    @Option(names = "--help", usageHelp = true, description = "Show this help.")
    boolean help;

    private final Findings findings = new Findings(Report::say);
    private final List<Sample> samples = Collections.synchronizedList(new ArrayList<>());

    private Soak() {}

    public static void main(String[] args) {
        System.exit(new CommandLine(new Soak())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(args));
    }

    @Override
    public Integer call() {
        if (minutes < 0 || Files.exists(dir)) {
            System.err.println(
                    minutes < 0 ? "--minutes must be 0 or more." : dir + " exists. Name a new directory with --dir.");
            return CommandLine.ExitCode.USAGE;
        }
        System.setProperty("kagami.it.dir", dir.toAbsolutePath().toString());
        Report.say("Seed " + seed + "; the files are in " + Checkout.scratch());
        long startMs = System.currentTimeMillis();
        Map<String, Object> summary = new TreeMap<>(Map.of(
                "seed",
                seed,
                "nodeSettings",
                Sites.NODE_SETTINGS,
                "mirrorSettings",
                Sites.MIRROR_SETTINGS,
                "prefixedMirrorSettings",
                PrefixedMirror.SETTINGS));
        try {
            Sites sites = new Sites();
            try (sites) {
                runEpisodes(sites);
            } finally {
                Map<String, Double> growth = Growth.judge(List.copyOf(samples), findings);
                summary.put("growthPercent", growth.isEmpty() ? null : growth);
                Map<String, Double> excess = Growth.judgeRestarted(List.copyOf(samples), findings);
                summary.put("overSurvivorPercent", excess.isEmpty() ? null : excess);
            }

            if (findings.kinds().isEmpty()) {
                sites.deleteData();
            }
        } catch (Exception | AssertionError e) {
            findings.add(Kind.STEP_FAILED, Utils.stackTrace(e));
        }
        summary.put("seconds", (System.currentTimeMillis() - startMs) / 1000);
        summary.putAll(findings.json());
        Report.append("summary.json", JsonText.write(summary) + "\n");
        Report.append("plots.svg", Report.plots(List.copyOf(samples)));
        boolean passed = findings.kinds().isEmpty();
        Report.say((passed ? "PASSED" : "FAILED with " + findings.kinds()) + "; see " + dir.resolve("summary.json"));
        return passed ? 0 : 1;
    }

    private void runEpisodes(Sites sites) throws Exception {
        try (Sampler sampler = new Sampler(sites.nodes, samples, findings);
                Episodes episodes = new Episodes(sites, new Random(seed), findings)) {
            episodes.setUp();
            for (int i = 0; i < round.size() || sampler.seconds() < 60L * minutes; i++) {
                Episodes.Episode episode = round.get(i % round.size());
                Report.say("Round " + (i / round.size() + 1) + ": " + episode);
                episodes.run(episode);
                findings.count("episodes." + episode, 1);
                sampler.sampleAfter(episode.name());
            }
            episodes.finish();
        }
    }
}
