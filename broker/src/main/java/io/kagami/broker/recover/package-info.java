/**
 * {@code kagami storage recover}: {@link io.kagami.broker.recover.RecoverCommand} reads the metadata of a stopped voter, probes the old quorum, prints
 * the plan that {@link io.kagami.broker.core.cluster.Recovery} computes, and stores its result as a new quorum.
 */
package io.kagami.broker.recover;
