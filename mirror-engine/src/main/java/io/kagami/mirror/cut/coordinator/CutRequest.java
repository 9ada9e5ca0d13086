package io.kagami.mirror.cut.coordinator;

/**
 * How a failover asks for the cut.
 *
 * @param byDefault whether no flag or config has chosen it, so that the failover would otherwise run without it. It may then leave topics with
 *     transactions behind, because the stored cut stays for their own failover.
 */
public record CutRequest(boolean forced, boolean byDefault) {}
