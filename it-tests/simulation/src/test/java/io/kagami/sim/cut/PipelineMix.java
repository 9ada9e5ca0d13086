package io.kagami.sim.cut;

import java.util.List;
import java.util.random.RandomGenerator;

/**
 * How the {@link Pipelines} of a seed behave.
 *
 * @param versions each producer takes one of these transaction versions
 * @param pauseMsMax between the steps of an application
 * @param openMsMax how long a transaction stays open after its last write
 * @param mishaps the share of transactions that abort, and half the share of those whose producer crashes or that are empty
 * @param compactsMs the mean time between the source's compactions of the changelog; 0 for none
 * @param purgesMs the same for the deletion of consumed records from the repartition topic
 * @param retentionMs of the input and the output, which only the destination enforces; -1 for none
 * @param overflows whether the producers' epochs are nearly used up
 * @param churns whether the source has the {@link Churn} too
 */
public record PipelineMix(
        List<Integer> versions,
        int pauseMsMax,
        int openMsMax,
        int markerMsMax,
        double duplicates,
        double mishaps,
        int compactsMs,
        int purgesMs,
        int retentionMs,
        boolean overflows,
        boolean churns) {

    /** @param slowdown multiplies the pauses, so that a long run stays small */
    public static PipelineMix draw(RandomGenerator random, int slowdown, boolean churns) {
        return new PipelineMix(
                pick(random, List.of(List.of(1), List.of(2), List.of(1, 2))),
                slowdown * pick(random, List.of(300, 700)),
                pick(random, List.of(20, 200, 600)),
                pick(random, List.of(5, 60, 400)),
                pick(random, List.of(0.0, 0.05, 0.3)),
                pick(random, List.of(0.0, 0.1, 0.2)),
                pick(random, List.of(0, 1_500, 6_000)),
                pick(random, List.of(0, 1_500, 6_000)),
                pick(random, List.of(-1, -1, 3_000, 8_000)),
                random.nextInt(4) == 0,
                churns);
    }

    /** For a scenario: nothing on the source removes records. */
    static PipelineMix steady(int version, int retentionMs) {
        return new PipelineMix(List.of(version), 300, 200, 60, 0.05, 0.1, 0, 0, retentionMs, false, false);
    }

    static <T> T pick(RandomGenerator random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
