package io.kagami.it.bench;

import java.util.List;
import java.util.Map;

/** One line of comparison: the same work, done by several systems. */
interface Row {
    /** Words joined by dashes, from general to special; so the beginning of a name selects a group. */
    String name();

    /** Who is measured, in the order of the first run; later runs rotate it. */
    List<String> systems();

    /** Whether the row can also measure {@link Systems#BASELINE}. */
    default boolean supportsBaseline() {
        return false;
    }

    /** Consecutive rows with the same scope share what {@link Lab#keep} has started. */
    default String scope() {
        return name();
    }

    /** Whether the systems first take unmeasured turns, which warm up the brokers that stay up and the client in this JVM. */
    default boolean needsWarmUpRun() {
        return false;
    }

    /** Runs once before the unmeasured turns, so that the start of a system does not count as its warm-up. */
    default void prepare(String system, Lab lab) throws Exception {}

    /** One unmeasured turn. */
    default Map<String, Double> warmUp(String system, int run, Lab lab) throws Exception {
        return measure(system, run, lab);
    }

    /** True when its figures are compared with others: then it is measured several times, else once. */
    boolean ofTargets();

    /** Its codec and number of partitions, where it has them, for the flags that choose. */
    default List<String> traits() {
        return List.of();
    }

    /** How often a system is measured, when such rows are measured {@code wanted} times. */
    default int runs(String system, int wanted) {
        return ofTargets() ? wanted : 1;
    }

    /**
     * Measures one system once. What it started has ended when this returns, except what the lab holds.
     *
     * @param run counted from 1
     * @return figures by name; a name ends in its unit
     */
    Map<String, Double> measure(String system, int run, Lab lab) throws Exception;
}
